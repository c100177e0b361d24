// Compares the provider's ledger, the three tables and the HTTP list with the planned orders. It reads none of the
// framework's tables.
import {isDeepStrictEqual} from 'node:util';

import {accounts, cardLimit} from './orders.mjs';

/**
 * @typedef {import('./orders.mjs').Order} Order
 * @typedef {import('./provider.mjs').Charge} Charge
 * @typedef {import('./shop.mjs').Shop} Shop
 */

/** @type {(rows: Record<string, any>[]) => Map<string, Record<string, any>>} */
const byOrder = (rows) => new Map(rows.map((row) => [row.order_id, row]));

/**
 * The ids of the orders that `calls list` or `parked list` shows.
 * @param {import('./operator.mjs').Listing} listing
 */
export function listedOrders({calls, parked}) {
  return new Set([...calls.map((call) => call.aggregate), ...parked.map((message) => message.key)]);
}

/**
 * @param {Shop} shop
 * @param {Map<string, number>} answers the status of each cancel request, by order
 * @returns {Promise<string[]>} the violations
 */
export async function auditCancellations(shop, answers) {
  const rows = byOrder(await shop.rows('order', 'orders'));
  const promised = {200: 'cancelled', 410: 'shipped'};
  return [...answers].filter(([id, status]) => promised[status] !== rows.get(id).status)
    .map(([id, status]) => `${id} is ${rows.get(id).status}, but its cancellation was answered with ${status}`);
}

/**
 * @param {Order} order
 * @param {string} status
 * @param {Charge[]} charges
 * @param {Record<string, any> | undefined} payment
 * @returns {string | undefined} what is wrong
 */
function problemOf(order, status, charges, payment) {
  const [charge] = charges;
  if (charges.length > 1) return 'is charged more than once';
  if (charge && charge.amount !== order.cents) return 'is charged another amount';
  if (charge?.refunds > 1) return 'is refunded more than once';
  const isPaid = charge?.status === 'succeeded';
  if (charge?.refunds > 0 && !isPaid) return 'is refunded but was never paid';
  if (status === 'placed') return undefined;
  const isShipped = status === 'shipped';
  if (isShipped && (order.cents > cardLimit || order.lines.some(({item}) => item === 'lamp'))) return 'must not ship';
  if (isShipped && (!isPaid || charge.refunds > 0)) return 'is shipped but not paid';
  if (!isShipped && isPaid && charge.refunds === 0) return 'is cancelled but not refunded';
  const expected = isPaid ? {order_id: order.id, charge_id: charge.id, cents: order.cents, refunded: !isShipped} : undefined;
  return isDeepStrictEqual(payment, expected) ? undefined : 'has a payments row that differs from the ledger';
}

/**
 * Checks the money of each order. It may run while orders are open, because it reads their status first.
 * @param {Shop} shop
 * @param {import('./provider.mjs').FaultyProvider} provider
 * @param {Order[]} orders
 * @returns {Promise<string[]>} the violations
 */
export async function auditMoney(shop, provider, orders) {
  const rows = byOrder(await shop.rows('order', 'orders'));
  const payments = byOrder(await shop.rows('payment', 'payments'));
  const ledger = [...provider.charges.values()];
  return orders.flatMap((order) => {
    const row = rows.get(order.id);
    const charges = ledger.filter((charge) => charge.order === order.id);
    const problem = row ? problemOf(order, row.status, charges, payments.get(order.id)) : 'was accepted but has no row';
    return problem ? [`${order.id} ${problem}: ${JSON.stringify({row, charges, payment: payments.get(order.id)})}`] : [];
  });
}

/**
 * @param {Shop} shop
 * @param {Order[]} orders all of which have ended
 * @param {Record<string, any>[]} initial the stock table before the first order
 * @returns {Promise<string[]>} the violations
 */
export async function auditStock(shop, orders, initial) {
  const rows = byOrder(await shop.rows('order', 'orders'));
  const expected = new Map(initial.map(({item, count}) => [item, count]));
  for (const order of orders.filter(({id}) => rows.get(id)?.status === 'shipped'))
    for (const {item, count} of order.lines) expected.set(item, expected.get(item) - count);
  return (await shop.rows('shipping', 'stock'))
    .filter(({item, count}) => count !== expected.get(item))
    .map(({item, count}) => `the stock of ${item} is ${count}, but should be ${expected.get(item)}`);
}

/**
 * @param {Shop} shop
 * @param {Order[]} orders all of which have ended
 * @returns {Promise<string[]>} the violations
 */
export async function auditLists(shop, orders) {
  const rows = byOrder(await shop.rows('order', 'orders'));
  const violations = [];
  for (const account of accounts) {
    const listed = [];
    for (let path = `/orders?account=${account}`; path; ) {
      const page = await shop.request(path);
      listed.push(...page.items.map((item) => `${item.order_id} ${item.cents} ${item.status}`));
      path = page.next;
    }
    const expected = orders.filter((order) => order.account === account).map(({id, cents}) => `${id} ${cents} ${rows.get(id)?.status}`);
    if (!isDeepStrictEqual(listed.sort(), expected.sort())) violations.push(`GET /orders?account=${account} differs from the orders`);
  }
  return violations;
}
