// What a system under `quadrille dev run` costs while no saga runs.
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';
import {ask, children, host} from './saga_client.mjs';

/**
 * JetStream's statistics of the account.
 * @param {number} port
 * @returns {Promise<{consumers: number, api: {total: number}}>}
 */
async function account(port) {
  const socket = net.connect(port, host).setEncoding('utf8');
  socket.write('CONNECT {"verbose":false}\r\nSUB _INBOX.idle 1\r\nPUB $JS.API.INFO _INBOX.idle 0\r\n\r\n');
  let text = '';
  for await (const part of socket) {
    const reply = /^(\{.*)\r\n/m.exec(text += part);
    if (reply) return JSON.parse(reply[1]);
  }
  throw new Error(`NATS has closed the connection: ${text}`);
}

/**
 * The threads of a process, and its connections to a local port.
 * @param {string} pid
 * @param {number} port
 * @returns {[number, number]}
 */
function resources(pid, port) {
  const files = fs.readdirSync(`/proc/${pid}/fd`).map((file) => fs.readlinkSync(`/proc/${pid}/fd/${file}`));
  const sockets = fs.readFileSync('/proc/net/tcp', 'utf8').trim().split('\n').map((line) => line.trim().split(/\s+/))
      .filter((columns) => parseInt(columns[2].split(':')[1], 16) === port && files.includes(`socket:[${columns[9]}]`));
  return [fs.readdirSync(`/proc/${pid}/task`).length, sockets.length];
}

/**
 * Counts for two minutes, after 30 s without sagas. BEGIN, COMMIT and ROLLBACK count as statements.
 * @param {string} database as its superuser
 * @param {string} folder
 * @param {number} natsPort
 * @returns {Promise<string>}
 */
export async function idleCosts(database, folder, natsPort) {
  const seconds = 120;
  ask(database, "ALTER SYSTEM SET log_statement = 'all'");
  ask(database, 'SELECT pg_reload_conf()');
  await sleep(30_000);
  const statements = () => fs.readFileSync(`${folder}/postgres/postgres.log`, 'utf8').split(/LOG: +(?:execute|statement)/).length;
  const before = [statements(), (await account(natsPort)).api.total];
  await sleep(1000 * seconds);
  const after = await account(natsPort);
  const [sql, api] = [statements(), after.api.total].map((count, i) => ((count - before[i]) / seconds).toFixed(1));
  const processes = execFileSync('pgrep', ['-P', String(children[0].pid), 'purchase|quadrille-track']).toString().trim().split('\n')
      .map((pid) => resources(pid, natsPort));
  return `idle: ${sql} SQL statements/s, ${api} JetStream API calls/s, ${after.consumers} consumers | per process: ` +
      `${processes.map(([threads]) => threads).join('/')} threads, ${processes.map(([, sockets]) => sockets).join('/')} NATS connections`;
}
