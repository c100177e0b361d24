// The campaign that tests/campaigns/card describes.
// usage: node main.mjs BIN_FOLDER DATA_FOLDER SAGAS SEED
import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';

import {auditLists, auditMoney, auditStock, openAndUnlisted} from './audit.mjs';
import {breakPayments, Operator} from './operator.mjs';
import {items, orderTimeoutMs, planOrders, randomIntegers} from './orders.mjs';
import {FaultyProvider} from './provider.mjs';
import {Shop, waitFor} from './shop.mjs';

const [bin, folder, sagas, seed] = process.argv.slice(2);
const orders = planOrders(seed, Number(sagas));
const provider = new FaultyProvider(orders);
const shop = new Shop(bin, folder, {name: 'hasty-card', flags: {
  order: ['--timeout', `Expire=${orderTimeoutMs}ms`],
  payment: ['--bank-url', await provider.listen(), '--max-attempts', '8'],
}});
const operator = new Operator(shop, provider, orders);
const patienceMs = 420_000 + 200 * orders.length;
const started = Date.now();
let kills = 0;

/** @param {string} text */
const report = (text) => console.log(`${String(Math.round((Date.now() - started) / 1000)).padStart(4)} s  ${text}`);

/** Places at most 15 orders per second, from four clients. */
async function placeOrders() {
  const waiting = orders.values();
  const client = async () => {
    for (const {id, account, cents, lines} of waiting) {
      const body = JSON.stringify({order_id: id, account, cents, lines});
      await Promise.all([shop.request('/orders', {method: 'POST', headers: {'Idempotency-Key': id}, body}), sleep(267)]);
    }
  };
  await Promise.all(Array.from({length: 4}, client));
}

const below = randomIntegers(`${seed}/kills`);
/** Kills an instance and starts it again. Payment has the calls, so it gets half of the kills. */
async function killOne() {
  await sleep(1000 + below(3000));
  const participant = ['order', 'payment', 'payment', 'shipping'][below(4)];
  const instance = shop.instances.filter((one) => one.participant === participant)[below(2)];
  await shop.kill(instance);
  kills += 1;
  await sleep(below(1500));
  shop.start(instance);
}

/**
 * Repeats each of `activities` until `main` has ended.
 * @param {() => Promise<unknown>} main
 * @param {...() => Promise<unknown>} activities
 */
async function alongside(main, ...activities) {
  let isOver = false;
  const repeat = async (activity) => {
    while (!isOver) await activity();
  };
  const ends = [main, ...activities.map((activity) => () => repeat(activity))].map((task) => task().finally(() => (isOver = true)));
  for (const end of await Promise.allSettled(ends)) if (end.status === 'rejected') throw end.reason;
}

const operate = () => operator.work().then(() => sleep(1000));
const openOrders = async () => (await shop.rows('order', 'orders')).filter((row) => row.status === 'placed');

/**
 * Waits until `remaining` returns nothing, and otherwise throws with its last result.
 * @param {string} what
 * @param {() => Promise<string[]>} remaining
 */
async function waitUntilNone(what, remaining) {
  let last = [];
  const isOver = async () => (last = await remaining()).length === 0 || sleep(1500, false);
  await waitFor(what, isOver, patienceMs).catch((error) => {
    throw new Error(`${error.message}: ${last.slice(0, 20).join(', ')}`);
  });
}

/** @returns {Promise<string[]>} the violations */
async function run() {
  await shop.startServers();
  // The stock runs short in the course of the campaign.
  const count = Math.ceil((orders.length * 2.5) / items.length);
  await shop.sql('shipping', items.map((item) => `INSERT INTO stock VALUES ('${item}', ${count});`).join('\n'));
  const initialStock = await shop.rows('shipping', 'stock');
  await breakPayments(shop, orders);
  for (const instance of shop.instances) shop.start(instance);

  report(`placing ${orders.length} orders with seed ${seed}`);
  await alongside(() => placeOrders().then(() => sleep(orderTimeoutMs * 2)), killOne, operate);

  report('the kills have stopped; waiting until every open order is a neglected one that the commands list');
  const neglected = new Set(orders.filter((order) => order.isNeglected).map(({id}) => id));
  await alongside(() => waitUntilNone('these orders to end or to be listed', async () => {
    const [open, listing] = [await openOrders(), await operator.list()];
    if (!listing) return ['the commands fail'];
    return [...open.map((row) => row.order_id).filter((id) => !neglected.has(id)), ...openAndUnlisted(open, listing)];
  }), operate);
  const violations = await auditMoney(shop, provider, orders);
  report(`first audit: ${(await openOrders()).length} orders are open and listed, ${violations.length} violations`);

  operator.isNeglecting = false;
  await alongside(() => waitUntilNone('these orders to end and to leave the lists', async () => {
    const [open, listing] = [await openOrders(), await operator.list()];
    if (!listing) return ['the commands fail'];
    return [...open.map((row) => row.order_id), ...listing.calls.map((call) => `the call of ${call.aggregate}`),
      ...listing.parked.map((message) => `${message.key} (${message.reason})`)];
  }), operate);
  violations.push(...await auditMoney(shop, provider, orders), ...await auditStock(shop, orders, initialStock),
    ...await auditLists(shop, orders), ...shop.crashes);
  report(`final audit: ${violations.length} violations`);
  return violations;
}

async function printCounts() {
  const counts = new Map([...provider.counts, ...operator.counts, ['kills', kills]]);
  for (const {status, reason} of await shop.rows('order', 'orders')) {
    const name = `orders ${status} ${reason.split(':')[0]}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  for (const name of [...counts.keys()].sort()) console.log(`${String(counts.get(name)).padStart(6)}  ${name}`);
}

try {
  const violations = await run();
  await printCounts();
  for (const violation of violations) console.error(violation);
  process.exitCode = violations.length > 0 ? 1 : 0;
} catch (error) {
  console.error([error.message, ...shop.crashes].join('\n'));
  process.exitCode = 1;
} finally {
  writeFileSync(join(folder, 'failed-commands.log'), shop.failedCommands.join(''));
  await shop.stop();
  provider.close();
}
