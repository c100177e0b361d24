// A card provider with the faults of real ones. It applies every request under a key that it does not know, also a
// second charge or refund, so that the audit sees them.
import {once} from 'node:events';
import {createServer} from 'node:http';
import {json} from 'node:stream/consumers';

import {cardLimit, keyLifetimeMs, orderTimeoutMs} from './orders.mjs';

/**
 * @typedef {{status: number, body: object, retryAfter?: number}} Answer
 * @typedef {{id: string, order: string, amount: number, refunds: number}} Charge
 */

/** @type {(status: number, code: string) => Answer} */
const error = (status, code) => ({status, body: {error: {code, message: code}}});

export class FaultyProvider {
  /** @type {Map<string, Charge>} by id */
  charges = new Map();
  /** @type {Map<string, Answer>} What each key has applied. An operator can look it up after the key is forgotten. */
  applied = new Map();
  /** @type {Map<string, number>} how often each fault has happened */
  counts = new Map();
  /** @type {Map<string, {answer: Answer, until: number}>} */
  #keys = new Map();
  /** @type {Map<string, number>} the end of a 'long 429', by order */
  #throttled = new Map();
  #orders;
  #server = createServer((request, response) => this.#serve(request, response));

  /** @param {import('./orders.mjs').Order[]} orders */
  constructor(orders) {
    this.#orders = new Map(orders.map((order) => [order.id, structuredClone(order.faults)]));
  }

  /** @returns {Promise<string>} its URL */
  async listen() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  close() {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** @param {string} key */
  hasForgotten(key) {
    return (this.#keys.get(key)?.until ?? Infinity) <= Date.now();
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @param {import('node:http').ServerResponse} response
   */
  async #serve(request, response) {
    const body = await json(request).catch(() => null); // the client may have been killed
    const answer = body && this.#answer(request.url.slice(1), request.headers['idempotency-key'], body);
    if (!answer) return void request.socket.destroy();
    if (answer.retryAfter) response.setHeader('Retry-After', answer.retryAfter);
    response.writeHead(answer.status, {'Content-Type': 'application/json'}).end(JSON.stringify(answer.body));
  }

  /**
   * @param {'charges' | 'refunds'} path
   * @param {string} key
   * @param {{order?: string, amount?: number, charge?: string}} request
   * @returns {Answer | null} null closes the connection
   */
  #answer(path, key, request) {
    if (this.#keys.has(key) && !this.hasForgotten(key)) return this.#keys.get(key).answer;
    const order = path === 'charges' ? request.order : this.charges.get(request.charge)?.order;
    if (!this.#orders.has(order)) return error(404, 'not_found');
    const throttled = {...error(429, 'rate_limited'), retryAfter: 1};
    if (this.#throttled.get(order) > Date.now()) return throttled;
    const fault = this.#orders.get(order)[path].shift();
    if (fault) this.counts.set(`${path}: ${fault}`, (this.counts.get(`${path}: ${fault}`) ?? 0) + 1);
    const store = (answer) => this.#keys.set(key, {answer, until: Date.now() + keyLifetimeMs}) && answer;
    switch (fault) {
      case 'lose request':
        return null;
      case 'lose answer':
        store(this.#apply(path, key, request));
        return null;
      case 'stored 400':
        return store(error(400, 'invalid_request'));
      case 'applied, stored 500':
        this.#apply(path, key, request);
        return store(error(500, 'internal'));
      case 'stored 500':
        return store(error(500, 'internal'));
      case 'long 429':
        this.#throttled.set(order, Date.now() + orderTimeoutMs * 1.2);
        return throttled;
      case '429':
        return throttled;
      default:
        return store(this.#apply(path, key, request));
    }
  }

  /**
   * @param {'charges' | 'refunds'} path
   * @param {string} key
   * @param {{order?: string, amount?: number, charge?: string}} request
   * @returns {Answer}
   */
  #apply(path, key, {order, amount, charge}) {
    if (path === 'charges' && amount > cardLimit) return error(402, 'card_declined');
    const id = path === 'charges' ? `ch_${this.charges.size + 1}` : `re_${charge}`;
    if (path === 'charges') this.charges.set(id, {id, order, amount, refunds: 0});
    else this.charges.get(charge).refunds += 1;
    const answer = {status: 200, body: {id}};
    this.applied.set(key, answer);
    return answer;
  }
}
