// The headline benchmark: the README's example under `quadrille dev run`, with the tracker and default settings.
// usage: [INSTANCES=2] node tools/bench/example.mjs [calls | audited | returning | locking | reading] [idle]; see framework/docs/reference/benchmarks.md.
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';
import {idleCosts} from './idle.mjs';
import {ask, benchmark, databaseOf, host, latency, programs, saga, start, subscribe, throughput} from './saga_client.mjs';

const participants = ['order', 'payment', 'shipping'];
const form = ['calls', 'audited', 'returning', 'locking', 'reading'].find((name) => process.argv.includes(name));
const program = form ? 'bench-purchase' : 'purchase';
process.env.BENCH_SQL = form ?? '';
const accounts = 1000;
const inFlight = 256;
const instances = Number(process.env.INSTANCES ?? 1);
if (!Number.isInteger(instances) || instances < 1 || instances > 16) throw new Error('INSTANCES is a number from 1 to 16');

const tables = `CREATE TABLE public.records (id text PRIMARY KEY, value text);
  CREATE TABLE public.accounts (id text PRIMARY KEY, orders int DEFAULT 0);
  INSERT INTO public.accounts SELECT 'a' || n FROM generate_series(0, ${accounts}) AS n; ANALYZE public.accounts;
  CREATE TABLE public.audit (id text, at timestamptz DEFAULT now());
  GRANT ALL ON public.records, public.accounts, public.audit TO PUBLIC;`;
const trigger = `CREATE FUNCTION public.audited() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO public.audit VALUES (NEW.id); RETURN NULL; END';
  CREATE TRIGGER audited AFTER INSERT ON public.records FOR EACH ROW EXECUTE FUNCTION public.audited()`;

/**
 * The bytes in each store so far.
 * @param {string} database any of the server's databases
 * @param {string} folder
 * @returns {Record<string, number>}
 */
function sizes(database, folder) {
  /** @param {string[]} names */
  const stored = (names) => ask(database, `SELECT ${names.map((name) => `pg_database_size('${name}')`).join(' + ')}`);
  return {
    services: stored(participants),
    tracker: stored(['tracker']),
    stream: parseInt(execFileSync('du', ['-sb', `${folder}/nats`]).toString()),
    WAL: ask(database, "SELECT pg_current_wal_lsn() - '0/0'"),
  };
}

/** @param {string} folder */
async function measure(folder) {
  const output = await start(['quadrille', 'dev', 'run', '--folder', folder, '--migrations', 'tools/scaffold/example/migrations',
    ...participants.map((name) => `--service=${name}=${programs}/${program}`)], /Ctrl-C/);
  const natsPort = Number(/nats:\/\/[\d.]+:(\d+)/.exec(output)?.[1]);
  const port = Number(/:(\d+)\s+\(order\)/.exec(output)?.[1]);
  const password = fs.readFileSync(`${folder}/postgres/password`, 'utf8').trim();
  /** @param {string} name */
  const asOwner = (name) => databaseOf(output, name).replace(/user=.*/, `user=postgres password=${password}`);
  const fill = 'INSERT INTO quadrille.quantities (resource, total)';
  ask(asOwner('payment'), `${fill} SELECT 'balance/a' || n, 1e12 FROM generate_series(0, ${accounts}) AS n`);
  ask(asOwner('shipping'), `${fill} VALUES ('stock/book', 1e12) ON CONFLICT (resource) DO UPDATE SET total = 1e12`);
  for (const name of ['payment', 'shipping']) ask(asOwner(name), tables + (form === 'audited' ? trigger : ''));
  if (instances > 1)
    execFileSync(`${programs}/quadrille`, ['deploy', 'contracts/purchase', '--partitions=16', `--nats-url=nats://${host}:${natsPort}`]);
  for (let n = 1; n < instances; ++n)
    for (const name of ['payment', 'shipping'])
      await start([program, `--participant=${name}`, `--nats-url=nats://${host}:${natsPort}`, `--http=${host}:0`], /ready, /,
          {QUADRILLE_DATABASE_URL: databaseOf(output, name)});
  if (instances > 1) await sleep(12_000);  // the instances share the partitions
  subscribe(natsPort, 'evt.*.order.*.OrderCompleted');

  let sagas = 0;
  const run = () => saga(port, '/orders', (key) => ({order_id: key, account: `a${++sagas % accounts}`, item: 'book', cents: 100}));
  const before = sizes(asOwner('order'), folder);
  const rate = await throughput(run, inFlight);
  console.log(`${rate.toFixed(0)} sagas/s with ${inFlight} in flight | ${await latency(run, () => '', Math.ceil(rate / 10))}`);
  const grown = Object.entries(sizes(asOwner('order'), folder)).map(([name, size]) => `${name} ${Math.round((size - before[name]) / sagas)}`);
  console.log(`bytes per saga: ${grown.join(', ')} | deadlocks: ${ask(asOwner('order'), 'SELECT sum(deadlocks) FROM pg_stat_database')}`);
  const events = participants.map((name) => ask(asOwner(name), 'SELECT count(*) FROM quadrille.events'));
  if (String(events) !== String([2 * sagas, sagas, sagas])) throw new Error(`${sagas} sagas ran, but the participants stored ${events} events`);
  const written = ['payment', 'shipping'].map((name) =>
    ask(asOwner(name), 'SELECT count(*) + (SELECT sum(orders) FROM public.accounts) FROM public.records'));
  if (form && written.some((count) => count !== sagas)) throw new Error(`${sagas} sagas ran, but the tables have ${written} changes`);
  console.log(`verified: 4 events for each of ${sagas} sagas`);
  if (process.argv.includes('idle')) console.log(await idleCosts(asOwner('order'), folder, natsPort));
}

const scratch = fs.mkdtempSync(`${os.tmpdir()}/quadrille-example-`);
try {
  fs.chmodSync(scratch, 0o711);  // PostgreSQL runs as another user if this is root
  await benchmark(() => measure(`${scratch}/system`));
} finally {
  fs.rmSync(scratch, {recursive: true, force: true});
}
