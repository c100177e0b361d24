// The orders of a campaign and the faults that each one meets. The seed fixes them, but not how processes interleave.
import {createHash} from 'node:crypto';

/** The resend window in CMakeLists.txt. The provider keeps a key for longer, as the manual requires. */
export const resendWindowMs = 15_000;
export const keyLifetimeMs = 30_000;
export const orderTimeoutMs = 25_000;
export const cardLimit = 50_000;
export const accounts = ['ada', 'bob', 'eve', 'kim', 'lou'];
export const items = Array.from({length: 40}, (_, index) => `item-${index}`);

/**
 * @typedef {'lose request' | 'lose answer' | 'stored 400' | 'stored 500' | 'applied, stored 500' | '429' | 'long 429'} CallFault
 * @typedef {object} Order
 * @property {string} id
 * @property {string} account
 * @property {number} cents
 * @property {{item: string, count: number}[]} lines
 * @property {{charges: CallFault[], refunds: CallFault[]}} faults for the requests that the provider has no answer for
 * @property {'INSERT' | 'UPDATE' | null} brokenWrite fails on the payments table until the operator repairs it
 * @property {number} operatorDelayMs how long the operator leaves a problem of this order alone
 * @property {boolean} isNeglected the operator leaves it alone until the first audit is over
 */

/**
 * @param {string} seed
 * @returns {(limit: number) => number} draws an integer from 0 to limit - 1
 */
export function randomIntegers(seed) {
  let count = 0;
  return (limit) => createHash('sha256').update(`${seed}/${count++}`).digest().readUInt32BE() % limit;
}

/** @type {CallFault[]} */
const callFaults = ['lose request', 'lose answer', 'stored 400', 'stored 500', 'applied, stored 500', '429', 'long 429'];

/**
 * @param {string} seed
 * @param {number} count
 * @returns {Order[]}
 */
export function planOrders(seed, count) {
  const below = randomIntegers(`${seed}/orders`);
  const chance = (percent) => below(100) < percent;
  const faults = (percent) => (chance(percent) ? [callFaults[below(callFaults.length)], ...faults(30)] : []);
  return Array.from({length: count}, (_, index) => {
    const lines = Array.from({length: 1 + below(3)}, () => ({item: items[below(items.length)], count: 1 + below(4)}));
    if (chance(25)) lines.push({item: 'lamp', count: 1});
    return {
      id: `order-${index + 1}`,
      account: accounts[below(accounts.length)],
      cents: 1 + below(cardLimit + 5000),
      lines,
      faults: {charges: faults(30), refunds: faults(45)},
      brokenWrite: chance(15) ? (chance(60) ? 'INSERT' : 'UPDATE') : null,
      operatorDelayMs: below(keyLifetimeMs * 1.5),
      isNeglected: chance(25),
    };
  });
}
