// The campaign that tests/campaigns/bad-day describes.
// usage: node main.mjs BIN_FOLDER DATA_FOLDER SCALE
import {readFileSync} from 'node:fs';
import {Agent, request} from 'node:http';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';

import {Shop, waitFor} from '../card_faults/shop.mjs';
import {Bank, relayTo} from './servers.mjs';

const [bin, folder, scaleText] = process.argv.slice(2);
const scale = Number(scaleText);
const minuteMs = 60_000 / scale;
const timeoutMs = 15 * minuteMs;
const cents = 100;
const agent = new Agent({keepAlive: true, timeout: 2000});
const bank = new Bank();
await bank.listener.open();
const program = {name: 'card', variables: {}, flags: {
  order: scale === 1 ? [] : ['--timeout', `Expire=${timeoutMs}ms`],
  payment: ['--bank-url', `http://127.0.0.1:${bank.listener.port}`, ...scale === 1 ? [] : ['--first-retry', `${Math.round(200 / scale)}ms`]],
}};
const shop = new Shop(bin, folder, program);
/** @type {Map<string, {status: number, placedAt: number}>} by id; the status is 0 without an answer */
const orders = new Map();
/** @type {string[]} */
const violations = [];
/** @type {import('./servers.mjs').Listener | undefined} */
let nats;
let paymentReturnedAt = 0;

/** @param {string} phase */
function place(phase) {
  const id = `${phase}-${orders.size}`;
  const order = {status: 0, placedAt: Date.now()};
  orders.set(id, order);
  const {url} = shop.instances.filter(({participant}) => participant === 'order')[orders.size % 2];
  const options = {agent, method: 'POST', headers: {'Idempotency-Key': id}, signal: AbortSignal.timeout(10_000)};
  return new Promise((resolve) => {
    request(`${url}/orders`, options, (answer) => resolve(order.status = answer.resume().statusCode)).on('error', () => resolve(0))
      .end(JSON.stringify({order_id: id, account: 'ada', cents, lines: [{item: `item-${orders.size % 100}`, count: 1}]}));
  });
}

/**
 * Places orders at a steady rate, whatever the answers are.
 * @param {string} phase
 * @param {number} perSecond
 * @param {number} durationMs
 * @returns {Promise<number[]>} their statuses
 */
async function offer(phase, perSecond, durationMs) {
  const answers = [];
  for (const began = Date.now(); Date.now() < began + durationMs; await sleep(10))
    while (answers.length <= (Date.now() - began) / 1000 * perSecond) answers.push(place(phase));
  return Promise.all(answers);
}

/**
 * @param {string} phase
 * @param {number} durationMs
 */
async function trickle(phase, durationMs) {
  const refused = (await offer(phase, 10 / (minuteMs / 1000), durationMs)).filter((status) => status !== 201);
  if (refused.length > 0) violations.push(`${phase}: ${refused.length} orders were not accepted`);
}

/**
 * Waits for the open orders, and returns how many seconds that took.
 * @param {string} phase
 */
async function settle(phase) {
  const began = Date.now();
  await waitFor('the orders to end', async () => Number(await shop.sql('order', "SELECT count(*) FROM orders WHERE status = 'placed'")) === 0);
  const seconds = (Date.now() - began) / 1000;
  console.log(`${phase}: the last order has ended ${seconds.toFixed(0)} s after it`);
  return seconds;
}

async function providerIsAway() {
  bank.listener.close();
  await trickle('refused', 5 * minuteMs);
  bank.isFailing = true;
  await bank.listener.open();
  await trickle('503', 5 * minuteMs);
  bank.isFailing = false;
  console.log(`the provider has got ${bank.failedRequests} requests while it answered 503`);
  if (await settle('provider away') > 60) violations.push('the orders have not gone on within a minute of the provider\'s return');
}

async function paymentIsDown() {
  const instances = shop.instances.filter(({participant}) => participant === 'payment');
  await Promise.all(instances.map((instance) => shop.kill(instance)));
  await trickle('down', timeoutMs + 5 * minuteMs);
  paymentReturnedAt = Date.now();
  for (const instance of instances) shop.start(instance);
  await settle('payment down');
}

async function natsIsAway() {
  nats.close();
  await trickle('no-nats', 5 * minuteMs);
  await nats.open();
  await settle('NATS away');
}

async function peak() {
  const [began, before] = [Date.now(), orders.size];
  await Promise.all(Array.from({length: 32}, async () => {
    while (Date.now() < began + 3000) await place('busy');
  }));
  await settle('full load');
  const rate = (orders.size - before) / (Date.now() - began) * 1000;
  const statuses = await offer('peak', 10 * rate, minuteMs);
  /** @param {number} wanted */
  const count = (wanted) => statuses.filter((status) => status === wanted).length;
  console.log(`ten times ${rate.toFixed(0)} orders/s: ${count(201)} accepted, ${count(503)} refused, ${count(0)} unanswered`);
  if (count(201) + count(503) < statuses.length) violations.push('an order of the peak has got neither 201 nor 503');
  await settle('peak');
}

async function audit() {
  const rows = new Map((await shop.rows('order', 'orders')).map((row) => [row.order_id, row]));
  const charges = new Map([...orders.keys()].map((id) => [id, []]));
  for (const charge of bank.charges.values()) charges.get(charge.order).push(charge);
  const counts = new Map();
  for (const [id, {status, placedAt}] of orders) {
    const result = rows.get(id)?.status ?? 'refused';
    const kept = charges.get(id).filter(({refunds}) => refunds === 0);
    // A restart takes its time, and a timer may be late, so the orders near the limit can end either way.
    const lateMs = id.startsWith('down-') ? paymentReturnedAt - placedAt - timeoutMs : -Infinity;
    const checks = {
      'is charged or refunded twice': charges.get(id).length > 1 || charges.get(id).some(({refunds}) => refunds > 1),
      'differs from the ledger': kept.length !== (result === 'shipped' ? 1 : 0) || kept.some(({amount}) => amount !== cents),
      'differs from its answer': status !== 0 && (status === 201) === (result === 'refused'),
      'is cancelled although it could have been served': result === 'cancelled' && lateMs < -15_000,
      'was charged after its timeout': lateMs > 2000 && charges.get(id).length > 0,
    };
    for (const [problem, isFound] of Object.entries(checks)) if (isFound) violations.push(`${id} ${problem}`);
    const name = `${id.replace(/-\d+$/, '')}: ${result}${charges.get(id).length > kept.length ? ' and refunded' : ''}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  for (const [name, count] of counts) console.log(`${String(count).padStart(6)}  ${name}`);
  for (const list of ['parked', 'calls']) {
    const entries = JSON.parse(await waitFor(`${list} list`, () => shop.quadrille(list, 'list', '--format', 'json')));
    if (entries.length > 0) violations.push(`${list} list shows ${entries.length} entries, such as ${JSON.stringify(entries[0])}`);
  }
}

try {
  await shop.startServers();
  const url = new URL(/QUADRILLE_NATS_URL='(.*)'/.exec(readFileSync(join(folder, 'env'), 'utf8'))[1]);
  nats = relayTo(Number(url.port));
  await nats.open();
  url.port = String(nats.port);
  program.variables.QUADRILLE_NATS_URL = url.href;
  await shop.sql('shipping', "INSERT INTO stock SELECT 'item-' || n, 1e9 FROM generate_series(0, 99) AS n");
  for (const instance of shop.instances) shop.start(instance);
  await waitFor('the orders\' routes', () => shop.instances.every(({participant, url}) => participant !== 'order' || url));
  await trickle('calm', 2000);
  await settle('calm');
  for (const phase of scale === 1 ? [providerIsAway] : [providerIsAway, paymentIsDown, natsIsAway, peak]) await phase();
  await audit();
  violations.push(...shop.crashes);
  console.log(`${violations.length} violations`);
  for (const violation of violations.slice(0, 50)) console.error(violation);
  process.exitCode = violations.length > 0 ? 1 : 0;
} catch (error) {
  console.error([error.message, ...shop.crashes].join('\n'));
  process.exitCode = 1;
} finally {
  await shop.stop();
  agent.destroy();
  nats?.close();
  bank.listener.close();
}
