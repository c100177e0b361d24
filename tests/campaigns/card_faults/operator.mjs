// An operator who knows only the manual's commands, the provider's list of keys and how to repair the payments table.
import {resendWindowMs} from './orders.mjs';

/** After the resend window and this margin, no request of a call is on its way any more. */
const marginMs = 10_000;

/**
 * @typedef {object} Listing
 * @property {{key: string, aggregate: string, started_at: string, answered: boolean}[]} calls
 * @property {{message_id: string, key: string, reason: string, participant: string, age_seconds: number}[]} parked
 */

/**
 * Makes the payments table reject the writes that the orders name.
 * @param {import('./shop.mjs').Shop} shop
 * @param {import('./orders.mjs').Order[]} orders
 */
export async function breakPayments(shop, orders) {
  const broken = orders.filter((order) => order.brokenWrite);
  await shop.sql('payment', `
    CREATE TABLE broken (order_id text PRIMARY KEY, operation text);
    ${broken.map((order) => `INSERT INTO broken VALUES ('${order.id}', '${order.brokenWrite}');`).join('\n')}
    CREATE FUNCTION reject_broken() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = public AS $$ BEGIN
      IF EXISTS (SELECT FROM broken WHERE order_id = NEW.order_id AND operation = TG_OP) THEN RAISE 'the table is broken'; END IF;
      RETURN NEW;
    END $$;
    CREATE TRIGGER reject_broken BEFORE INSERT OR UPDATE ON payments FOR EACH ROW EXECUTE FUNCTION reject_broken();`);
}

export class Operator {
  /** While this is true, the operator leaves the neglected orders alone. */
  isNeglecting = true;
  /** @type {Map<string, number>} how often each action has succeeded */
  counts = new Map();
  #shop;
  #provider;
  #orders;

  /**
   * @param {import('./shop.mjs').Shop} shop
   * @param {import('./provider.mjs').FaultyProvider} provider
   * @param {import('./orders.mjs').Order[]} orders
   */
  constructor(shop, provider, orders) {
    this.#shop = shop;
    this.#provider = provider;
    this.#orders = new Map(orders.map((order) => [order.id, order]));
  }

  /** @returns {Promise<Listing | null>} null if a participant has not answered */
  async list() {
    const calls = await this.#shop.quadrille('calls', 'list', '--format', 'json');
    const parked = await this.#shop.quadrille('parked', 'list', '--format', 'json');
    if (!calls || !parked) return null;
    // A notice is listed under the id of its charge.
    const withOrder = (message) => ({...message, key: this.#provider.charges.get(message.key)?.order ?? message.key});
    return {calls: JSON.parse(calls), parked: JSON.parse(parked).map(withOrder)};
  }

  /** Settles the old calls. Then it retries the parked messages of the orders that have no unknown call. */
  async work() {
    const listing = (await this.list()) ?? {calls: [], parked: []};
    const [calls, parked] = [listing.calls.filter((call) => !call.answered), listing.parked];
    for (const call of calls)
      if (this.#isDue(call.aggregate, this.#provider.readUntil - Date.parse(call.started_at) - resendWindowMs - marginMs)) await this.#settle(call);
    const undecided = new Set(calls.map((call) => call.aggregate));
    for (const message of parked)
      if (!undecided.has(message.key) && this.#isDue(message.key, message.age_seconds * 1000)) await this.#retry(message);
  }

  /**
   * @param {string} id of an order
   * @param {number} ageMs of its problem
   */
  #isDue(id, ageMs) {
    const order = this.#orders.get(id);
    return !(this.isNeglecting && order.isNeglected) && ageMs >= order.operatorDelayMs;
  }

  /** @param {Listing['calls'][number]} call */
  async #settle({key}) {
    const answer = this.#provider.applied.get(key);
    const choice = answer ? ['--answer', JSON.stringify(answer.body)] : ['--dismiss'];
    const action = `calls settle ${choice[0]}${this.#provider.hasForgotten(key) ? ', of a forgotten key' : ''}`;
    await this.#act(action, 'calls', 'settle', '--participant', 'payment', '--key', key, ...choice);
  }

  /** @param {Listing['parked'][number]} message */
  async #retry({participant, message_id: id, key, reason}) {
    const isBroken = reason.includes('the table is broken');
    if (isBroken) await this.#shop.sql('payment', `DELETE FROM broken WHERE order_id = '${key}'`);
    const action = `parked retry at ${participant}${isBroken ? ', after a repair of the table' : ''}`;
    await this.#act(action, 'parked', 'retry', '--participant', participant, '--message', id);
  }

  /**
   * @param {string} action
   * @param {...string} words
   */
  async #act(action, ...words) {
    if ((await this.#shop.quadrille(...words, '--why', 'campaign')) !== null) this.counts.set(action, (this.counts.get(action) ?? 0) + 1);
  }
}
