// A card provider with the faults of real ones. It applies every request under a key that it does not know, also a
// second charge or refund, so that the audit sees them.
import {once} from 'node:events';
import {createServer, get} from 'node:http';
import {text} from 'node:stream/consumers';
import {setTimeout as sleep} from 'node:timers/promises';

import {cardLimit, keyLifetimeMs, orderTimeoutMs} from './orders.mjs';

/**
 * @typedef {{status: number, body: object, retryAfter?: number}} Answer
 * @typedef {'pending' | 'succeeded' | 'failed' | 'cancelled'} Status
 * @typedef {{id: string, order: string, amount: number, status: Status, refunds: number}} Charge
 * @typedef {'charges' | 'refunds' | 'withdrawals'} Operation
 * @typedef {{order?: string, amount?: number, charge?: string}} Request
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
  /** @type {Promise<void>[]} the notices that precede the next answer */
  #early = [];
  /** The longest time that a new connection has waited to be read. */
  longestDelayMs = 0;
  /** Every request that was sent before this time has been read. Keys expire by this clock. */
  readUntil = Date.now();
  #orders;
  #webhooks;
  #server = createServer((request, response) => this.#serve(request, response));

  /**
   * @param {import('./orders.mjs').Order[]} orders
   * @param {import('./webhooks.mjs').Webhooks} webhooks
   */
  constructor(orders, webhooks) {
    this.#orders = new Map(orders.map((order) => [order.id, structuredClone(order)]));
    this.#webhooks = webhooks;
  }

  /** @returns {Promise<string>} its URL */
  async listen() {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${this.#server.address().port}`;
    void this.#followQueue(url);
    return url;
  }

  /**
   * A busy process accepts connections so late that a resend within its window could find its key forgotten. A request
   * on a new connection shows how far the server has got.
   * @param {string} url
   */
  async #followQueue(url) {
    for (; this.#server.listening; await sleep(500, null, {ref: false})) {
      const sentAt = Date.now();
      const [response] = await once(get(url, {agent: false}), 'response').catch(() => []);
      if (!response) continue;
      response.resume();
      this.readUntil = sentAt;
      this.longestDelayMs = Math.max(this.longestDelayMs, Date.now() - sentAt);
    }
  }

  close() {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** @param {string} key */
  hasForgotten(key) {
    return (this.#keys.get(key)?.until ?? Infinity) <= this.readUntil;
  }

  /**
   * @param {import('node:http').IncomingMessage} request
   * @param {import('node:http').ServerResponse} response
   */
  async #serve(request, response) {
    if (request.method === 'GET') return void response.end();
    const withdrawn = request.url.match(/^\/charges\/(.+)\/cancel$/)?.[1];
    const parse = (sent) => (withdrawn ? {charge: withdrawn} : JSON.parse(sent));
    const body = await text(request).then(parse).catch(() => null); // the client may have been killed
    const answer = body && this.#answer(withdrawn ? 'withdrawals' : request.url.slice(1), request.headers['idempotency-key'], body);
    if (this.#early.length > 0) await Promise.race([Promise.all(this.#early.splice(0)), sleep(2000)]);
    if (!answer) return void request.socket.destroy();
    if (answer.retryAfter) response.setHeader('Retry-After', answer.retryAfter);
    response.writeHead(answer.status, {'Content-Type': 'application/json'}).end(JSON.stringify(answer.body));
  }

  /**
   * @param {Operation} path
   * @param {string} key
   * @param {Request} request
   * @returns {Answer | null} null closes the connection
   */
  #answer(path, key, request) {
    if (this.#keys.has(key) && !this.hasForgotten(key)) return this.#keys.get(key).answer;
    const order = path === 'charges' ? request.order : this.charges.get(request.charge)?.order;
    if (!this.#orders.has(order)) return error(404, 'not_found');
    const throttled = {...error(429, 'rate_limited'), retryAfter: 1};
    if (this.#throttled.get(order) > Date.now()) return throttled;
    const fault = this.#orders.get(order).faults[path].shift();
    if (fault) this.#count(`${path}: ${fault}`);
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
   * @param {Operation} path
   * @param {string} key
   * @param {Request} request
   * @returns {Answer}
   */
  #apply(path, key, {order, amount, charge}) {
    if (path === 'charges' && amount > cardLimit) {
      const id = `declined_${order}`;
      this.#notify({id, order, amount, status: 'failed', refunds: 0});
      return {status: 402, body: {error: {code: 'card_declined', message: 'card_declined', charge: id}}};
    }
    const body = path === 'charges' ? this.#charge(order, amount)
      : path === 'refunds' ? this.#refund(this.charges.get(charge)) : this.#withdraw(this.charges.get(charge));
    const answer = {status: 200, body};
    // No step waits for the answer to a withdrawal, so no operator looks it up.
    if (path !== 'withdrawals') this.applied.set(key, answer);
    return answer;
  }

  /**
   * @param {string} order
   * @param {number} amount
   */
  #charge(order, amount) {
    const {later, notices} = this.#orders.get(order);
    /** @type {Charge} */
    const charge = {id: `ch_${this.charges.size + 1}`, order, amount, status: later ? 'pending' : 'succeeded', refunds: 0};
    this.charges.set(charge.id, charge);
    const answer = {id: charge.id, status: charge.status};
    this.#count(`charges answered as ${charge.status}`);
    if (notices.progressAfterMs !== null) this.#webhooks.after(notices.progressAfterMs, () => this.#webhooks.send(charge.id, 'processing'));
    if (!later) this.#notify(charge);
    else if (notices.isEarly) this.#finish(charge, later.status);
    else this.#webhooks.after(later.afterMs, () => this.#finish(charge, later.status));
    return answer;
  }

  /** @param {Charge} charge */
  #refund(charge) {
    charge.refunds += 1;
    return {id: `re_${charge.id}`};
  }

  /** @param {Charge} charge */
  #withdraw(charge) {
    if (this.#orders.get(charge.order).later?.canBeWithdrawn) this.#finish(charge, 'cancelled');
    this.#count(`withdrawals that leave a charge ${charge.status}`);
    return {id: charge.id, status: charge.status};
  }

  /**
   * @param {Charge} charge
   * @param {Status} status
   */
  #finish(charge, status) {
    if (charge.status !== 'pending') return;
    charge.status = status;
    this.#notify(charge);
  }

  /** @param {Charge} charge */
  #notify({id, order, status}) {
    const {isEarly, delayMs, repetition} = this.#orders.get(order).notices;
    const first = this.#webhooks.after(isEarly ? 0 : delayMs, () => this.#webhooks.send(id, status));
    if (isEarly) this.#early.push(first);
    this.#count(`notices: ${isEarly ? 'early' : delayMs > orderTimeoutMs ? 'later than the timeout' : 'in time'}`);
    if (!repetition) return;
    this.#count(`notices: repeated with the ${repetition}`);
    this.#webhooks.after(delayMs, () => this.#webhooks.send(id, status, repetition === 'new id' ? 2 : 1));
  }

  /** @param {string} what */
  #count(what) {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}
