// PostgreSQL's CPU time for the README's example, with direct connections and behind PgBouncer in transaction mode.
// usage: node tools/bench/pooler.mjs; see framework/docs/reference/benchmarks.md.
import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import {ask, benchmark, children, databaseOf, host, latency, programs, saga, start, subscribe} from './saga_client.mjs';

const participants = ['order', 'payment', 'shipping'];

/**
 * Starts PgBouncer, and returns the connection strings that lead through it.
 * @param {string[]} databases
 * @param {string} folder
 * @returns {string[]}
 */
function pooled(databases, folder) {
  fs.writeFileSync(`${folder}/users`, databases.map((url) => url.replace(/.*user=(\S+) password=(\S+)/, '"$1" "$2"\n')).join(''), {mode: 0o600});
  fs.writeFileSync(`${folder}/ini`, `[databases]\n* = ${databases[0].split(' dbname')[0]}\n[pgbouncer]\n` +
      `unix_socket_dir = ${folder}\nauth_file = ${folder}/users\npool_mode = transaction\n`);
  const user = process.getuid?.() === 0 ? ['--user', 'nobody'] : [];  // PgBouncer refuses to run as root
  if (user.length > 0) execFileSync('chown', ['nobody', folder, `${folder}/users`]);
  children.push(spawn('pgbouncer', [...user, `${folder}/ini`], {stdio: 'ignore'}));
  return databases.map((url) => url.replace(/host=\S+ port=\d+/, `host=${folder} port=6432`));
}

/**
 * The CPU time of the server's running processes so far, in seconds.
 * @param {string} folder
 * @returns {number}
 */
function serverTime(folder) {
  const server = parseInt(fs.readFileSync(`${folder}/system/postgres/data/postmaster.pid`, 'utf8'));
  return execFileSync('pgrep', ['-P', String(server)]).toString().trim().split('\n')
      .reduce((sum, pid) => sum + parseInt(fs.readFileSync(`/proc/${pid}/schedstat`, 'utf8')) / 1e9, 0);
}

/**
 * Runs the participants at 20 sagas per second, and returns the server's CPU time for 8 s of that.
 * @param {string[]} databases
 * @param {number} natsPort
 * @param {string} folder
 * @returns {Promise<number>}
 */
async function costOf(databases, natsPort, folder) {
  let port = 0;
  for (const [i, name] of participants.entries()) {
    const log = await start(['purchase', `--participant=${name}`, `--nats-url=nats://${host}:${natsPort}`, `--http=${host}:0`], /ready, /,
        {QUADRILLE_DATABASE_URL: databases[i]});
    port ||= Number(/http on port (\d+)/.exec(log)?.[1]);
  }
  const load = () => latency(() => saga(port, '/orders', (key) => ({order_id: key, account: 'a', item: 'book', cents: 1})), () => '', 20);
  await load();
  const before = serverTime(folder);
  await load();
  const seconds = serverTime(folder) - before;
  for (const child of children.splice(-participants.length)) if (child.kill('SIGINT')) await once(child, 'exit');
  return seconds;
}

/** @param {string} folder */
async function measure(folder) {
  const output = await start(['quadrille', 'dev', '--folder', `${folder}/system`,
    ...participants.map((name) => `--service=${name}=${programs}/purchase`)], /Ctrl-C/);
  const natsPort = Number(/nats:\/\/[\d.]+:(\d+)/.exec(output)?.[1]);
  const databases = participants.map((name) => databaseOf(output, name));
  for (const database of databases)
    ask(database, "INSERT INTO quadrille.quantities (resource, total) VALUES ('balance/a', 1e9), ('stock/book', 1e9) ON CONFLICT DO NOTHING");
  subscribe(natsPort, 'evt.*.order.*.OrderCompleted');
  const direct = await costOf(databases, natsPort, folder);
  const behind = await costOf(pooled(databases, folder), natsPort, folder);
  console.log(`PostgreSQL's CPU time: direct ${direct.toFixed(2)} s, behind PgBouncer ${behind.toFixed(2)} s, ratio ${(behind / direct).toFixed(2)}`);
}

const scratch = fs.mkdtempSync(`${os.tmpdir()}/quadrille-pooler-`);
try {
  fs.chmodSync(scratch, 0o711);  // the servers run as other users if this is root
  await benchmark(() => measure(scratch));
} finally {
  fs.rmSync(scratch, {recursive: true, force: true});
}
