// Orders arrive at one, three and ten times the rate that the README's example sustains, whatever it answers.
// usage: [SECONDS_PER_PEAK=15] [INSERT_MS=5] node tools/bench/overload.mjs; see framework/docs/reference/benchmarks.md.
import {randomUUID} from 'node:crypto';
import fs from 'node:fs';
import http from 'node:http';
import {setTimeout as sleep} from 'node:timers/promises';
import {ask, benchmark, children, databaseOf, host, programs, start} from './saga_client.mjs';

const seconds = Number(process.env.SECONDS_PER_PEAK ?? 15);
const insertMs = Number(process.env.INSERT_MS ?? 5);
if (!(seconds >= 3 && seconds <= 30 && insertMs >= 0)) throw new Error('SECONDS_PER_PEAK is 3 to 30, and INSERT_MS is 0 or more');
const agent = new http.Agent({keepAlive: true, maxFreeSockets: 4096, timeout: 2000});
const patienceMs = 10_000;

/** @typedef {{status: number, began: number, ended: number}} Answer The status is 0 if the client has left. */

/**
 * @param {number} port
 * @param {string} [path] of a probe, instead of an order
 * @returns {Promise<Answer>}
 */
function send(port, path) {
  const id = randomUUID();
  const began = performance.now();
  const order = {order_id: id, account: 'ada', item: 'book', cents: 100};
  return new Promise((resolve) => {
    /** @param {number} status */
    const end = (status) => resolve({status, began, ended: performance.now()});
    const options = {agent, host, port, path: path ?? '/orders', method: path ? 'GET' : 'POST', headers: {'idempotency-key': id}};
    http.request({...options, signal: AbortSignal.timeout(patienceMs)}, (answer) => end(answer.resume().statusCode ?? 0))
        .on('error', () => end(0)).end(path ? undefined : JSON.stringify(order));
  });
}

/**
 * Starts requests at a steady rate, and waits for all of them.
 * @param {number} perSecond
 * @param {number} duration in seconds
 * @param {() => Promise<Answer>} request
 * @returns {Promise<Answer[]>}
 */
async function offer(perSecond, duration, request) {
  const first = performance.now();
  const started = [];
  for (let elapsed = 0; elapsed < duration; elapsed = (performance.now() - first) / 1000) {
    while (started.length <= elapsed * perSecond) started.push(request());
    await sleep(2);
  }
  return Promise.all(started);
}

/**
 * The orders that were accepted per second between two times.
 * @param {Answer[]} answers
 * @param {number} from
 * @param {number} until
 */
const acceptedRate = (answers, from, until) =>
  answers.filter(({status, ended}) => status === 201 && ended >= from && ended < until).length / (until - from) * 1000;

/**
 * The median time of the answers with a status.
 * @param {Answer[]} answers
 * @param {number} status
 */
function median(answers, status) {
  const times = answers.filter((one) => one.status === status).map(({began, ended}) => ended - began).sort((a, b) => a - b);
  return times.length === 0 ? '-' : `${times[times.length >> 1].toFixed(0)} ms`;
}

/**
 * The rate of 96 clients that each wait for their answer.
 * @param {number} port
 */
async function sustainableRate(port) {
  const from = performance.now() + 1000 * seconds / 3;
  const until = from + 1000 * seconds * 2 / 3;
  /** @type {Answer[]} */
  const answers = [];
  await Promise.all(Array.from({length: 96}, async () => {
    while (performance.now() < until) answers.push(await send(port));
  }));
  return acceptedRate(answers, from, until);
}

async function measure() {
  const folder = fs.mkdtempSync(`${process.env.TMPDIR ?? '/tmp'}/quadrille-overload-`);
  process.on('exit', () => fs.rmSync(folder, {recursive: true, force: true}));
  fs.chmodSync(folder, 0o711);  // PostgreSQL runs as another user if this is root
  const servers = await start(['quadrille', 'dev', '--folder', `${folder}/system`, `--service=order=${programs}/purchase`], /Ctrl-C/);
  const database = databaseOf(servers, 'order');
  const password = fs.readFileSync(`${folder}/system/postgres/password`, 'utf8').trim();
  const owner = database.replace(/user=.*/, `user=postgres password=${password}`);
  if (insertMs > 0)
    ask(owner, `CREATE FUNCTION public.slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(${insertMs / 1000}); RETURN NEW; END';
      CREATE TRIGGER slow BEFORE INSERT ON quadrille.events FOR EACH ROW EXECUTE FUNCTION public.slow()`);
  const log = await start(['purchase', '--participant=order', `--nats-url=${/nats:\/\/[\d.]+:\d+/.exec(servers)?.[0]}`, `--http=${host}:0`],
      /ready, /, {QUADRILLE_DATABASE_URL: database});
  const port = Number(/http on port (\d+)/.exec(log)?.[1]);
  const peakMemory = () => Number(/VmHWM:\s*(\d+)/.exec(fs.readFileSync(`/proc/${children[1].pid}/status`, 'utf8'))?.[1]) / 1024;

  const calm = () => offer(5, 2, () => send(port));
  await calm();
  console.log(`normal latency ${median(await calm(), 201)}`);
  const rate = await sustainableRate(port);
  console.log(`sustainable load ${rate.toFixed(0)} orders/s`);
  for (const factor of [1, 3, 10]) {
    const began = performance.now();
    const [orders, probes, later] = await Promise.all([offer(factor * rate, seconds, () => send(port)),
      offer(2, seconds, () => send(port, '/ready')), sleep(1000 * (seconds + 5)).then(calm)]);
    /** @param {number} status */
    const count = (status) => orders.filter((one) => one.status === status).length;
    console.log([
      `${factor} times: ${acceptedRate(orders, began + 1000 * seconds / 3, began + 1000 * seconds).toFixed(0)} accepted/s in ${median(orders, 201)}`,
      `${count(503)} of ${orders.length} refused in ${median(orders, 503)}`, `${count(0)} unanswered`,
      `${probes.filter(({status}) => status !== 200).length} probes failed`, `peak memory ${peakMemory().toFixed(0)} MB`,
      `latency 5 s later ${median(later, 201)}`].join(' | '));
  }
}

await benchmark(measure).finally(() => agent.destroy());
