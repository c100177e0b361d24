// A server that answers in one vendor's forms, keeps a ledger, and loses answers, answers late and expires tokens.
import {once} from 'node:events';
import {renameSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:http';
import {text as readText} from 'node:stream/consumers';
import {setTimeout as sleep} from 'node:timers/promises';

import {basic} from './vendors.mjs';

export const requestTimeoutMs = 1500;
const client = 'client-id:client-secret-0123456789';

export class Mock {
  /** @type {Map<string, {order: string, cents?: number, key?: string, refunds: number}>} what was applied, by its id */
  ledger = new Map();
  /** @type {Map<string, number>} */
  counts = new Map();
  /** @type {Map<string, {reply: Promise<import('./vendors.mjs').Reply>, isDone: boolean}>} */
  #keys = new Map();
  #server = createServer((request, response) => void this.#serve(request, response));
  #token = '';
  #tokens = 0;
  #vendor;
  #tokenFile;
  #below;
  #webhooks;
  #charges = 0;

  /**
   * @param {import('./vendors.mjs').Vendor} vendor
   * @param {string} tokenFile
   * @param {(limit: number) => number} below draws the faults
   * @param {import('../card_faults/webhooks.mjs').Webhooks} webhooks
   */
  constructor(vendor, tokenFile, below, webhooks) {
    this.#vendor = vendor;
    this.#tokenFile = tokenFile;
    this.#below = below;
    this.#webhooks = webhooks;
  }

  async listen() {
    await this.expireToken();
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  close() {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  /** A token file gets the new token a little after the old one has expired. */
  async expireToken() {
    this.#token = `token-0123456789-${this.#tokens++}`;
    await sleep(300);
    const {tokenPath, user} = this.#vendor;
    writeFileSync(`${this.#tokenFile}.new`, tokenPath ? client : (user ? `${user}:` : '') + this.#token);
    renameSync(`${this.#tokenFile}.new`, this.#tokenFile);
  }

  /** @param {string} name */
  #count(name) {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  /**
   * @param {import('node:http').IncomingMessage} incoming
   * @param {import('node:http').ServerResponse} response
   */
  async #serve(incoming, response) {
    const text = await readText(incoming).catch(() => null);
    const reply = text === null ? null : await this.#answer({path: incoming.url, headers: incoming.headers, text});
    if (!reply) return response.destroy();
    response.writeHead(reply[0], {'Content-Type': 'application/json', ...reply[2]}).end(JSON.stringify(reply[1]));
  }

  /**
   * @param {import('./vendors.mjs').Request} request
   * @returns {Promise<import('./vendors.mjs').Reply | null>} null for a lost answer
   */
  async #answer(request) {
    const vendor = this.#vendor;
    if (request.path === vendor.tokenPath)
      return basic(request) === client ? [200, {access_token: this.#token, expires_in: 32_400}] : [401, {error: 'invalid_client'}];
    if (vendor.token(request) !== this.#token) {
      this.#count('expired tokens');
      return [401, {error: 'invalid_token'}];
    }
    const intent = vendor.read(request);
    const known = this.#keys.get(intent.key);
    if (known && !known.isDone) this.#count('resends of a running request');
    if (known) return !known.isDone && vendor.inProgress ? vendor.inProgress : known.reply;

    const fault = ['lost answers', 'slow answers', 'lost requests'][this.#below(16)];
    if (fault) this.#count(fault);
    if (fault === 'lost requests') return null;
    const call = {isDone: false, reply: sleep(fault === 'slow answers' ? 2 * requestTimeoutMs : 20).then(() => {
      call.isDone = true;
      return this.#apply(intent);
    })};
    if (intent.key) this.#keys.set(intent.key, call);
    const reply = await call.reply;
    return fault === 'lost answers' ? null : reply;
  }

  /** @param {import('./vendors.mjs').Intent} intent */
  #apply({key, order, card, cents, refunds}) {
    if (refunds) {
      this.ledger.get(refunds).refunds += 1;
      return this.#vendor.accepted(`refund_${refunds}`, this.#below(2) === 0);
    }
    if (card === 'empty') return this.#vendor.decline;
    const id = `charge_${this.#charges++}`;
    const book = () => this.ledger.set(id, {order, cents, key, refunds: 0});
    const isPending = card === 'pays-later' || card === 'fails-later';
    if (isPending) {
      this.#count('pending payments');
      void this.#webhooks.after(this.#below(3000), () => {
        if (card === 'pays-later') book();
        return this.#webhooks.send(id, this.#vendor.results[card === 'pays-later' ? 'paid' : 'failed']);
      });
    } else {
      book();
    }
    return this.#vendor.accepted(id, isPending);
  }
}
