// The provider's signed webhooks. Each is repeated until the payment service acknowledges it.
import {createHmac, randomUUID} from 'node:crypto';
import {writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';

export class Webhooks {
  /** The scheduled tasks that have not ended. */
  outstanding = 0;
  /** @type {string[]} why tasks have failed */
  errors = [];
  #key = randomUUID();
  #deliver;

  /**
   * @param {string} keyFile gets the key of the signatures
   * @param {(request: {headers: Record<string, string>, body: string}) => Promise<unknown>} deliver
   */
  constructor(keyFile, deliver) {
    writeFileSync(keyFile, this.#key, {mode: 0o600});
    this.#deliver = deliver;
  }

  /**
   * @param {number} delayMs
   * @param {() => unknown} task
   */
  async after(delayMs, task) {
    this.outstanding += 1;
    await sleep(delayMs).then(task).catch((error) => this.errors.push(error.message));
    this.outstanding -= 1;
  }

  /**
   * @param {string} charge
   * @param {string} status
   * @param {number} [copy] a further copy has another delivery id
   */
  send(charge, status, copy = 1) {
    const body = JSON.stringify({id: `${charge}.${status}.${copy}`, data: {charge_id: charge, status}});
    return this.#deliver({headers: {'X-Signature': createHmac('sha256', this.#key).update(body).digest('hex')}, body});
  }
}
