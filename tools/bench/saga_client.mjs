// What the benchmarks over HTTP share: programs, a client that runs sagas, and the two kinds of load.
import {execFileSync, spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import http from 'node:http';
import net from 'node:net';
import {setTimeout as sleep} from 'node:timers/promises';

export const programs = process.env.BIN ?? 'build/release/bin';
export const host = '127.0.0.1';
/** @type {import('node:child_process').ChildProcess[]} */
export const children = [];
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
export function start([program, ...options], ready, settings = {}) {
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
 * Ends each waiting saga when NATS delivers its last event.
 * @param {number} port
 * @param {string} subject of the last events
 */
export function subscribe(port, subject) {
  const socket = net.connect(port, host).setEncoding('latin1').unref();
  socket.write(`CONNECT {"verbose":false,"headers":true}\r\nSUB ${subject} 1\r\n`);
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
 * @param {string} path
 * @param {(key: string) => object} command
 * @returns {Promise<number>}
 */
export async function saga(port, path, command) {
  const id = randomUUID();
  const began = performance.now();
  await new Promise((resolve, reject) => {
    waiting.set(id, resolve);
    const headers = {'content-type': 'application/json', 'idempotency-key': id};
    http.request({agent, host, port, path, method: 'POST', headers}, (answer) => {
      if (answer.resume().statusCode !== 201) reject(new Error(`HTTP ${answer.statusCode}`));
    }).on('error', reject).end(JSON.stringify(command(id)));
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
export async function throughput(run, inFlight) {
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
 * Percentiles of the sagas of 8 s at a steady rate. Sagas that hang are started but not timed.
 * @param {(kind: string) => Promise<number>} run
 * @param {(n: number) => string} kindOf
 * @param {number} [perSecond]
 * @returns {Promise<string>}
 */
export async function latency(run, kindOf, perSecond = 100) {
  const first = performance.now() + 1500;
  const started = [];
  for (let n = 0; n < 8 * perSecond; ++n) {
    await sleep(Math.max(0, first + 1000 * n / perSecond - performance.now()));
    started.push(run(kindOf(n)));
  }
  const times = (await Promise.all(started)).filter((_, n) => kindOf(n) !== 'hang').sort((a, b) => a - b);
  return [50, 99].map((p) => `p${p} ${times[Math.floor(times.length * p / 100)].toFixed(1)} ms`).join(', ');
}

/**
 * The connection string that `quadrille dev` has printed for a participant.
 * @param {string} output
 * @param {string} participant
 * @returns {string}
 */
export function databaseOf(output, participant) {
  return new RegExp(`host=\\S+ port=\\d+ dbname=${participant} \\S+ password=[\\w-]+`).exec(output)?.[0] ?? '';
}

/**
 * Runs a statement, and returns its result as a number.
 * @param {string} database
 * @param {string} statement
 * @returns {number}
 */
export function ask(database, statement) {
  const [url, PGPASSWORD] = database.split(' password=');
  return Number(execFileSync('psql', ['-XAtqc', statement, url], {env: {...process.env, PGPASSWORD}}));
}

/**
 * Runs a benchmark, and then stops the programs that it has started.
 * @param {() => Promise<void>} measure
 * @param {number} [minutes] after which it gives up
 */
export async function benchmark(measure, minutes = 5) {
  try {
    const timeout = sleep(60_000 * minutes, null, {
                      ref: false
                    }).then(() => Promise.reject(new Error(`not done after ${minutes} minutes`)));
    await Promise.race([measure(), timeout]);
  } finally {
    agent.destroy();
    for (const child of children.reverse()) if (child.kill('SIGINT')) await once(child, 'exit');
  }
}
