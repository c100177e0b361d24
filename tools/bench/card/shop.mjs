// What both systems get: the orders, the bank, the distance to the database, and the audit.
import {spawn} from 'node:child_process';
import {randomInt} from 'node:crypto';
import {once} from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import os from 'node:os';
import {text} from 'node:stream/consumers';
import {setTimeout as sleep} from 'node:timers/promises';
import {ask, benchmark, children, databaseOf, host, latency, programs, throughput} from '../saga_client.mjs';

/** @typedef {{order_id: string, account: string, lines: {item: string, count: number}[], cents: number}} Order */

export const participants = ['order', 'payment', 'shipping'];
// The network namespace is empty, so these are free.
export const ports = {bank: 7001, distance: 7002, fabric: 7003, admin: 7004, ingress: 7005, workflow: 7006};
export const distance = Number(process.env.DISTANCE_MS ?? 0);
const agent = new http.Agent({keepAlive: true, maxFreeSockets: 4096, timeout: 2000});
/** @param {number} percent */
const happens = (percent) => randomInt(100) < percent;
let keptCharges = 0;
let orders = 0;

/**
 * @param {string} id
 * @returns {Order}
 */
export function order(id) {
  ++orders;
  const items = [`item${randomInt(50)}`, happens(5) ? 'lamp' : `item${randomInt(50, 100)}`];  // lamps are sold out
  return {order_id: id, account: `a${randomInt(1000)}`, lines: items.map((item) => ({item, count: 1})), cents: 100};
}

/**
 * Returns the response's body. Sends again while the server is overloaded or not there.
 * @param {number} port
 * @param {string} path
 * @param {object} body
 * @param {Record<string, string>} [more] headers
 * @returns {Promise<string>}
 */
export async function post(port, path, body, more) {
  const headers = {'content-type': 'application/json', 'accept': 'application/json', ...more};
  for (let tries = 0; tries < 300; ++tries, await sleep(100)) {
    const request = http.request({agent, host, port, path, method: 'POST', headers}).end(JSON.stringify(body));
    const [response] = await once(request, 'response').catch(() => []);
    const answer = response && await text(response);
    if (!response || response.statusCode === 429 || response.statusCode >= 500) continue;
    if (response.statusCode < 300 || response.statusCode === 402) return answer;
    throw new Error(`${path}: ${response.statusCode} ${answer}`);
  }
  throw new Error(`${path} is not available`);
}

/** @param {(order: string, webhook: {id: string}) => Promise<unknown>} deliver */
export function startBank(deliver) {
  /** @type {Map<unknown, [number, object]>} */
  const answers = new Map();
  /** @type {(orderId: string, id: string) => [number, object]} */
  const charge = (orderId, id) => {
    if (happens(5)) return [402, {error: {charge: id, message: 'declined'}}];
    ++keptCharges;
    const webhook = {id: `${id}.succeeded`, data: {charge_id: id, status: 'succeeded'}};
    sleep(100).then(() => deliver(orderId, webhook));
    return [200, {id, status: happens(20) ? 'pending' : 'succeeded'}];
  };
  http.createServer({keepAliveTimeout: 600_000}, async (request, response) => {
    const body = JSON.parse(await sleep(100, await text(request)));
    const key = request.headers['idempotency-key'];
    const [status, answer] = answers.get(key) ??
        (request.url === '/charges' ? charge(body.order, `ch_${answers.size}`) : [200, {id: `re_${keptCharges--}`}]);
    answers.set(key, [status, answer]);
    response.writeHead(status, {'content-type': 'application/json'}).end(JSON.stringify(answer));
  }).listen({port: ports.bank, host, backlog: 2048}).unref();
}

/** @param {string} databasePort */
export function startDistance(databasePort) {
  children.unshift(spawn(`${programs}/bench-distance`, [`${ports.distance}`, databasePort, `${1000 * distance}`]));
}

/**
 * The connection string of a database's owner.
 * @param {string} output of `quadrille dev`
 * @param {string} folder
 * @returns {(name: string) => string}
 */
export function ownerOf(output, folder) {
  const password = fs.readFileSync(`${folder}/system/postgres/password`, 'utf8').trim();
  return (name) => databaseOf(output, name).replace(/user=.*/, `user=postgres password=${password}`);
}

/** @param {(folder: string) => Promise<{run: () => Promise<number>, owner: (name: string) => string}>} open */
export async function measureShop(open) {
  if (Object.keys(os.networkInterfaces()).join() !== 'lo') throw new Error('start this with tools/bench/card/run');
  const folder = fs.mkdtempSync(`${os.tmpdir()}/quadrille-card-`);
  fs.chmodSync(folder, 0o711);  // PostgreSQL runs as another user if this is root
  await benchmark(async () => {
    const {run, owner} = await open(folder);
    ask(owner('shipping'), "INSERT INTO stock SELECT 'item' || n, 1e9 FROM generate_series(0, 99) AS n");
    const rate = await throughput(run, 256);
    const times = await latency(run, () => '', Math.ceil(rate / 10));
    await sleep(1000);  // for the last webhooks
    const ended = ask(owner('order'), "SELECT count(*) FROM orders WHERE status <> 'placed'");
    const shipped = ask(owner('order'), "SELECT count(*) FROM orders WHERE status = 'shipped'");
    const taken = ask(owner('shipping'), "SELECT sum(1e9 - count) FROM stock WHERE item LIKE 'item%'");
    if (ended !== orders || shipped !== keptCharges || taken !== 2 * shipped)
      throw new Error(`the audit has failed: ${JSON.stringify({orders, ended, shipped, keptCharges, taken})}`);
    console.log(`${rate.toFixed(0)} sagas/s | ${times} | ledger and stock match ${orders} orders`);
  }).finally(() => fs.rmSync(folder, {recursive: true, force: true}));
  process.exit();
}
