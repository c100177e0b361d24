// The campaign that tests/campaigns/card describes.
// usage: node main.mjs BIN_FOLDER DATA_FOLDER SAGAS SEED
import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';

import {auditCancellations, auditLists, auditMoney, auditStock, listedOrders} from './audit.mjs';
import {breakPayments, Operator} from './operator.mjs';
import {items, orderTimeoutMs, planOrders, randomIntegers} from './orders.mjs';
import {FaultyProvider} from './provider.mjs';
import {post} from './requests.mjs';
import {Shop, waitFor} from './shop.mjs';
import {Webhooks} from './webhooks.mjs';

const [bin, folder, sagas, seed] = process.argv.slice(2);
const orders = planOrders(seed, Number(sagas));
const keyFile = join(folder, 'webhook-key');
const webhooks = new Webhooks(keyFile, (request) => post(shop, 'payment', '/bank', request, [200]));
const provider = new FaultyProvider(orders, webhooks);
const shop = new Shop(bin, folder, {name: 'hasty-card', flags: {
  order: ['--timeout', `Expire=${orderTimeoutMs}ms`],
  payment: ['--bank-url', await provider.listen(), '--max-attempts', '8', '--http', '127.0.0.1:0', '--bank-webhook-key-file', keyFile],
}});
const operator = new Operator(shop, provider, orders);
const patienceMs = 420_000 + 200 * orders.length;
const started = Date.now();
let kills = 0;
/** @type {Map<string, number>} the status of each cancel request, by order */
const cancellations = new Map();

/** @param {string} text */
const report = (text) => console.log(`${String(Math.round((Date.now() - started) / 1000)).padStart(4)} s  ${text}`);

/**
 * @param {string} id of an order
 * @param {string} account
 */
async function cancel(id, account) {
  const body = JSON.stringify({order_id: id, reason: 'by the customer'});
  const headers = {'Idempotency-Key': id, 'X-User': account, Prefer: 'wait=2'};
  cancellations.set(id, await post(shop, 'order', '/orders/cancel', {headers, body}, [200, 202, 410]));
}

/** Places at most 15 orders per second, from four clients, and cancels some. */
async function placeOrders() {
  const cancelling = [];
  const waiting = orders.values();
  const client = async () => {
    for (const {id, account, cents, lines, cancelAfterMs} of waiting) {
      const body = JSON.stringify({order_id: id, account, cents, lines});
      const pause = sleep(267);
      await shop.request('/orders', {method: 'POST', headers: {'Idempotency-Key': id}, body});
      if (cancelAfterMs !== null) cancelling.push(sleep(cancelAfterMs).then(() => cancel(id, account)).catch((error) => error));
      await pause;
    }
  };
  await Promise.all(Array.from({length: 4}, client));
  for (const error of await Promise.all(cancelling)) if (error) throw error;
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
  let looks = 0;
  const isOver = async () => {
    last = await remaining();
    if (++looks % 10 === 0 && last.length > 0) report(`${last.length} are left, such as ${last.slice(0, 3).join(', ')}`);
    return last.length === 0 || sleep(1500, false);
  };
  await waitFor(what, isOver, patienceMs).catch((error) => {
    throw new Error(`${error.message}: ${last.slice(0, 20).join(', ')}`);
  });
}

/** Money can arrive after its order has ended, so only the ledger shows whether an order is still unfinished. */
async function unfinished() {
  const listing = await operator.list();
  if (!listing) return ['the commands fail'];
  if (webhooks.outstanding > 0) return ['the provider has results or notices left'];
  const listed = listedOrders(listing);
  const mayStay = new Set(orders.filter(({id, isNeglected}) => operator.isNeglecting && isNeglected && listed.has(id)).map(({id}) => id));
  const open = (await openOrders()).map((row) => row.order_id);
  return [...[...open, ...listed].filter((id) => !mayStay.has(id)), ...await auditMoney(shop, provider, orders.filter(({id}) => !mayStay.has(id)))];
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

  report('the kills have stopped; waiting until every unfinished order is a neglected one that the commands list');
  await alongside(() => waitUntilNone('these orders to finish or to be listed', unfinished), operate);
  report(`first audit passed: ${(await openOrders()).length} orders are open and listed`);

  operator.isNeglecting = false;
  await alongside(() => waitUntilNone('these orders to finish and to leave the lists', unfinished), operate);
  for (const {id, account} of orders) if (cancellations.get(id) === 202) await cancel(id, account);
  await sleep(10_000); // a repeated notice may still cause a second refund
  const violations = [...await auditMoney(shop, provider, orders), ...await auditStock(shop, orders, initialStock),
    ...await auditLists(shop, orders), ...await auditCancellations(shop, cancellations), ...webhooks.errors, ...shop.crashes];
  report(`final audit: ${violations.length} violations`);
  return violations;
}

async function printCounts() {
  const counts = new Map([...provider.counts, ...operator.counts, ['kills', kills]]);
  const count = (name) => counts.set(name, (counts.get(name) ?? 0) + 1);
  for (const {status, reason} of await shop.rows('order', 'orders')) count(`orders ${status} ${reason.split(':')[0]}`);
  for (const status of cancellations.values()) count(`cancellations answered with ${status}`);
  const late = await shop.sql('payment', "SELECT count(*) FROM quadrille.events WHERE type = 'card.LateChargeUndone'");
  counts.set('payments refunded after the end of their order', Number(late));
  counts.set('ms that a connection has waited for the provider at most', provider.longestDelayMs);
  for (const name of [...counts.keys()].sort()) console.log(`${String(counts.get(name)).padStart(6)}  ${name}`);
}

try {
  const violations = await run();
  await printCounts();
  for (const violation of violations) console.error(violation);
  process.exitCode = violations.length > 0 ? 1 : 0;
} catch (error) {
  console.error([error.message, ...webhooks.errors, ...shop.crashes].join('\n'));
  process.exitCode = 1;
} finally {
  writeFileSync(join(folder, 'failed-commands.log'), shop.failedCommands.join(''));
  await shop.stop();
  provider.close();
}
process.exit(); // after an error, webhooks may still be scheduled
