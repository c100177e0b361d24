// Clients start sagas of three empty steps over HTTP and wait for the third event.
// usage: node tools/bench/http_sagas.mjs [fast] [slow] [hang]; see framework/docs/reference/benchmarks.md.
import fs from 'node:fs';
import {ask, benchmark, children, databaseOf, host, latency, programs, saga, start, subscribe, throughput} from './saga_client.mjs';

const participants = ['opener', 'first', 'second'];

/** @returns {string} the peak resident memory of each participant */
function memory() {
  const peaks = children.slice(1).map((child) => /VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${child.pid}/status`, 'utf8')));
  return `peak memory ${peaks.map((peak) => Math.round(Number(peak?.[1]) / 1024)).join('/')} MB`;
}

/** @param {string[]} kinds */
async function measure(kinds) {
  const services = participants.map((name) => `--service=${name}=${programs}/bench-participant`);
  const servers = await start(['quadrille', 'dev', ...services], /Ctrl-C/);
  const natsPort = Number(/nats:\/\/[\d.]+:(\d+)/.exec(servers)?.[1]);
  const databases = participants.map((name) => databaseOf(servers, name));
  let port = 0;
  for (const [i, name] of participants.entries()) {
    const log = await start(['bench-participant', `--nats-url=nats://${host}:${natsPort}`, `--http=${host}:0`], /ready, /,
        {BENCH_PARTICIPANT: name, QUADRILLE_DATABASE_URL: databases[i]});
    port ||= Number(/http on port (\d+)/.exec(log)?.[1]);
  }
  subscribe(natsPort, 'evt.*.second.>');
  let sagas = 0;
  /** @param {string} kind what the second step does: fast, slow or hang */
  const run = (kind) => (++sagas, saga(port, '/sagas', (key) => ({saga: key, content: kind.padEnd(60, 'x')})));
  await run('fast');
  for (const kind of kinds) {
    if (kind === 'hang') {
      console.log(`hang: none ${await latency(run, () => 'fast')} | 1 % ${await latency(run, (n) => n % 100 === 0 ? kind : 'fast')}`);
      continue;
    }
    const inFlight = Number(process.env.IN_FLIGHT ?? (kind === 'slow' ? 512 : 256));
    const rate = await throughput(() => run(kind), inFlight);
    console.log(`${kind}: ${rate.toFixed(0)} sagas/s with ${inFlight} in flight | ${await latency(run, () => kind)} | ${memory()}`);
  }
  for (const database of databases) {
    const stored = ask(database, 'SELECT count(*) FROM quadrille.events');
    if (stored !== sagas) throw new Error(`${sagas} sagas ran, but a participant stored ${stored} events`);
  }
  console.log(`verified: 3 events for each of ${sagas} sagas`);
}

const known = ['fast', 'slow', 'hang'];
const asked = process.argv.slice(2);
if (asked.some((kind) => !known.includes(kind))) throw new Error(`choose among: ${known.join(', ')}`);
await benchmark(() => measure(asked.length > 0 ? asked : known));
