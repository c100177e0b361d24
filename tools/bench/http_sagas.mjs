// The headline benchmark: clients start three-step sagas over HTTP and wait for the third event.
// usage: node tools/bench/http_sagas.mjs [fast] [slow] [hang]; see framework/docs/benchmarks.md.
import {execFileSync, spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';

const programs = process.env.BIN ?? 'build/release/bin';
const participants = ['opener', 'first', 'second'];
const host = '127.0.0.1';
/** @type {import('node:child_process').ChildProcess[]} */
const children = [];
/** @type {Map<string, (value?: unknown) => void>} */
const waiting = new Map();
const agent = new http.Agent({keepAlive: true, maxFreeSockets: 4096, timeout: 2000});

/**
 * Starts a program and returns its output once that matches `ready`.
 * @param {string[]} command
 * @param {RegExp} ready
 * @param {Record<string, string>} [settings]
 * @returns {Promise<string>}
 */
function start([program, ...options], ready, settings = {}) {
  const child = spawn(`${programs}/${program}`, options, {env: {...process.env, ...settings}});
  children.push(child);
  return new Promise((resolve, reject) => {
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => ready.test(output) || (ready.test(output += text) && resolve(output)));
    child.on('error', reject).on('exit', () => reject(new Error(`${program} ended: ${output}`)));
  });
}

/**
 * Ends each waiting saga when NATS delivers its third event.
 * @param {number} port
 */
function subscribe(port) {
  const socket = net.connect(port, host).setEncoding('latin1').unref();
  socket.write('CONNECT {"verbose":false,"headers":true}\r\nSUB evt.*.second.> 1\r\n');
  let rest = '';
  socket.on('data', (text) => {
    const lines = (rest + text).split('\r\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line === 'PING') socket.write('PONG\r\n');
      if (line.startsWith('ce-subject: ')) waiting.get(line.slice('ce-subject: '.length))?.();
    }
  });
}

/**
 * Runs one saga and returns its duration in milliseconds.
 * @param {number} port
 * @param {string} kind what the second step does: fast, slow or hang
 * @returns {Promise<number>}
 */
async function saga(port, kind) {
  const id = randomUUID();
  const began = performance.now();
  await new Promise((resolve, reject) => {
    waiting.set(id, resolve);
    const headers = {'content-type': 'application/json', 'idempotency-key': id};
    http.request({agent, host, port, path: '/sagas', method: 'POST', headers}, (answer) => {
      if (answer.resume().statusCode !== 201) reject(new Error(`HTTP ${answer.statusCode}`));
    }).on('error', reject).end(JSON.stringify({saga: id, content: kind.padEnd(60, 'x')}));
  });
  waiting.delete(id);
  return performance.now() - began;
}

/**
 * Sagas per second over 12 s, after 5 s of warming up.
 * @param {() => Promise<number>} run
 * @param {number} inFlight
 * @returns {Promise<number>}
 */
async function throughput(run, inFlight) {
  const from = performance.now() + 5000;
  const until = from + 12_000;
  let ended = 0;
  await Promise.all(Array.from({length: inFlight}, async (_, client) => {
    await sleep(2500 * client / inFlight);
    while (performance.now() < until) {
      await run();
      if (performance.now() > from && performance.now() < until) ++ended;
    }
  }));
  return ended / 12;
}

/**
 * Percentiles of 800 sagas at 100 per second. Sagas that hang are started but not timed.
 * @param {(kind: string) => Promise<number>} run
 * @param {(n: number) => string} kindOf
 * @returns {Promise<string>}
 */
async function latency(run, kindOf) {
  const first = performance.now() + 1500;
  const started = [];
  for (let n = 0; n < 800; ++n) {
    await sleep(Math.max(0, first + 10 * n - performance.now()));
    started.push(run(kindOf(n)));
  }
  const times = (await Promise.all(started)).filter((_, n) => kindOf(n) !== 'hang').sort((a, b) => a - b);
  return [50, 99].map((p) => `p${p} ${times[Math.floor(times.length * p / 100)].toFixed(1)} ms`).join(', ');
}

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
  const databases = participants.map((name) => new RegExp(`host=\\S+ port=\\d+ dbname=${name} \\S+ password=[\\w-]+`).exec(servers)?.[0] ?? '');
  let port = 0;
  for (const [i, name] of participants.entries()) {
    const log = await start(['bench-participant', `--nats-url=nats://${host}:${natsPort}`, `--http=${host}:0`], /ready, /,
        {BENCH_PARTICIPANT: name, QUADRILLE_DATABASE_URL: databases[i]});
    port ||= Number(/http on port (\d+)/.exec(log)?.[1]);
  }
  subscribe(natsPort);
  let sagas = 0;
  /** @param {string} kind */
  const run = (kind) => (++sagas, saga(port, kind));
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
    const [url, PGPASSWORD] = database.split(' password=');
    const stored = Number(execFileSync('psql', ['-XAtc', 'SELECT count(*) FROM quadrille.events', url], {env: {...process.env, PGPASSWORD}}));
    if (stored !== sagas) throw new Error(`${sagas} sagas ran, but a participant stored ${stored} events`);
  }
  console.log(`verified: 3 events for each of ${sagas} sagas`);
}

const known = ['fast', 'slow', 'hang'];
const asked = process.argv.slice(2);
try {
  if (asked.some((kind) => !known.includes(kind))) throw new Error(`choose among: ${known.join(', ')}`);
  const timeout = sleep(300_000, null, {ref: false}).then(() => Promise.reject(new Error('not done after 5 minutes')));
  await Promise.race([measure(asked.length > 0 ? asked : known), timeout]);
} finally {
  agent.destroy();
  for (const child of children.reverse()) if (child.kill('SIGINT')) await once(child, 'exit');
}
