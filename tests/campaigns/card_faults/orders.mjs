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
 * @typedef {object} LaterResult
 * @property {'succeeded' | 'failed'} status
 * @property {number} afterMs
 * @property {boolean} canBeWithdrawn
 * @typedef {object} NoticePlan
 * @property {boolean} isEarly the result and its notice precede the answer to the charge
 * @property {number} delayMs
 * @property {'same id' | 'new id' | null} repetition
 * @property {number | null} progressAfterMs when a notice without a result comes
 * @typedef {object} Order
 * @property {string} id
 * @property {string} account
 * @property {number} cents
 * @property {{item: string, count: number}[]} lines
 * @property {Record<'charges' | 'refunds' | 'withdrawals', CallFault[]>} faults for the requests that the provider has no answer for
 * @property {LaterResult | null} later null if the payment finishes at once
 * @property {NoticePlan} notices
 * @property {number | null} cancelAfterMs when its customer cancels it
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
  // Most delays race with the saga's steps, and the others with its timeout.
  const delay = () => below([100, 2000, 2000, orderTimeoutMs * 1.5][below(4)]);
  return Array.from({length: count}, (_, index) => {
    const lines = Array.from({length: 1 + below(3)}, () => ({item: items[below(items.length)], count: 1 + below(4)}));
    if (chance(25)) lines.push({item: 'lamp', count: 1});
    return {
      id: `order-${index + 1}`,
      account: accounts[below(accounts.length)],
      cents: 1 + below(cardLimit + 5000),
      lines,
      faults: {charges: faults(30), refunds: faults(45), withdrawals: faults(30)},
      later: chance(50) ? {status: chance(80) ? 'succeeded' : 'failed', afterMs: delay(), canBeWithdrawn: chance(50)} : null,
      notices: {
        isEarly: chance(20),
        delayMs: delay(),
        repetition: chance(40) ? (chance(50) ? 'same id' : 'new id') : null,
        progressAfterMs: chance(20) ? delay() : null,
      },
      cancelAfterMs: chance(30) ? below(chance(50) ? 100 : 3000) : null,
      brokenWrite: chance(15) ? (chance(60) ? 'INSERT' : 'UPDATE') : null,
      operatorDelayMs: below(keyLifetimeMs * 1.5),
      isNeglected: chance(25),
    };
  });
}
