// The forms of five APIs, as far as a charge, a refund and a mail need them.

/**
 * @typedef {[status: number, body: object, headers?: Record<string, string>]} Reply
 * @typedef {{path: string, headers: import('node:http').IncomingHttpHeaders, text: string}} Request
 * @typedef {{key?: string, order?: string, card?: string, cents?: number, refunds?: string}} Intent
 * @typedef {object} Vendor
 * @property {(request: Request) => string | undefined} token
 * @property {(request: Request) => Intent} read
 * @property {(id: string, isPending: boolean) => Reply} accepted
 * @property {{paid: string, failed: string}} [results] the statuses in the webhook of a pending payment
 * @property {Reply} [decline]
 * @property {Reply} [inProgress] without it, a resend waits for the first request
 * @property {string} [tokenPath] of its OAuth endpoint
 * @property {string} [user] of its Basic login
 */

/** @param {Request} request */
const bearer = ({headers}) => headers.authorization?.replace(/^Bearer /, '');
/** @param {Request} request */
export const basic = ({headers}) => Buffer.from(headers.authorization?.replace(/^Basic /, '') ?? '', 'base64').toString();

/** @type {Record<string, Vendor>} */
export const vendors = {
  stripe: {
    token: bearer,
    read: ({path, headers, text}) => {
      const form = new URLSearchParams(text);
      const key = headers['idempotency-key'];
      if (headers['stripe-version'] !== '2025-11-17.clover') throw new Error('the mock knows only one API version');
      if (path === '/v1/refunds') return {key, refunds: form.get('payment_intent')};
      if (!form.has('payment_method_types[0]')) throw new Error('automatic payment methods exclude error_on_requires_action');
      if (!form.get('customer')) throw new Error('a saved card needs its customer');
      return {key, order: form.get('metadata[order]'), card: form.get('payment_method'), cents: Number(form.get('amount'))};
    },
    accepted: (id, isPending) => [200, {id, status: !isPending ? 'succeeded' : id.startsWith('refund') ? 'pending' : 'processing'}],
    results: {paid: 'succeeded', failed: 'requires_payment_method'},
    decline: [402, {error: {type: 'card_error', code: 'card_declined'}}, {'Stripe-Should-Retry': 'false'}],
    inProgress: [409, {error: {type: 'idempotency_error', code: 'idempotency_key_in_use'}}, {'Stripe-Should-Retry': 'true'}],
  },
  adyen: {
    token: ({headers}) => headers['x-api-key'],
    read: ({path, headers, text}) => {
      const {reference, amount, paymentMethod, shopperReference, shopperInteraction, recurringProcessingModel} = JSON.parse(text);
      const isTokenPayment = paymentMethod?.type === 'scheme' && shopperReference && shopperInteraction === 'ContAuth' && recurringProcessingModel;
      if (paymentMethod && !isTokenPayment) throw new Error('a stored card needs its type, its shopper and the kind of payment');
      const refunds = path.match(/^\/payments\/(\w+)\/refunds$/)?.[1];
      return {key: headers['idempotency-key'], order: reference, card: paymentMethod?.storedPaymentMethodId, cents: amount.value, refunds};
    },
    accepted: (id, isPending) => id.startsWith('refund') ? [201, {pspReference: id, status: 'received'}] :
      [200, {pspReference: id, resultCode: isPending ? 'Received' : 'Authorised'}],
    results: {paid: 'true', failed: 'false'},
    decline: [200, {pspReference: 'refused', resultCode: 'Refused', refusalReason: 'Not enough balance'}],
    inProgress: [422, {status: 422, errorCode: '704', errorType: 'validation'}, {'transient-error': 'true'}],
  },
  paypal: {
    token: bearer,
    tokenPath: '/v1/oauth2/token',
    read: ({path, headers, text}) => {
      const key = headers['paypal-request-id'];
      const refunds = path.match(/^\/v2\/payments\/captures\/(\w+)\/refund$/)?.[1];
      if (refunds) return {key, refunds};
      if (headers.prefer !== 'return=representation') throw new Error('the answer would lack the capture');
      const {purchase_units: [unit], payment_source: source} = JSON.parse(text);
      return {key, order: unit.invoice_id, card: source.paypal.vault_id, cents: Math.round(Number(unit.amount.value) * 100)};
    },
    accepted: (id, isPending) => {
      const result = {id, status: isPending ? 'PENDING' : 'COMPLETED'};
      return [201, id.startsWith('refund') ? result : {id: `order_${id}`, status: 'COMPLETED', purchase_units: [{payments: {captures: [result]}}]}];
    },
    results: {paid: 'COMPLETED', failed: 'DECLINED'},
    decline: [422, {name: 'UNPROCESSABLE_ENTITY', details: [{issue: 'INSTRUMENT_DECLINED'}]}],
    inProgress: [422, {name: 'UNPROCESSABLE_ENTITY', details: [{issue: 'ORDER_COMPLETION_IN_PROGRESS'}]}],
  },
  square: {
    token: bearer,
    read: ({text}) => {
      const body = JSON.parse(text);
      return {key: body.idempotency_key, order: body.reference_id, card: body.source_id, cents: body.amount_money.amount, refunds: body.payment_id};
    },
    accepted: (id, isPending) => [200, {[id.startsWith('refund') ? 'refund' : 'payment']: {id, status: isPending ? 'PENDING' : 'COMPLETED'}}],
    results: {paid: 'COMPLETED', failed: 'FAILED'},
    decline: [400, {errors: [{category: 'PAYMENT_METHOD_ERROR', code: 'GENERIC_DECLINE'}]}],
  },
  mailgun: {
    token: (request) => basic(request).replace(/^api:/, ''),
    user: 'api',
    read: ({text}) => {
      const form = new URLSearchParams(text);
      if (form.getAll('to').length !== 2) throw new Error(`the mail lacks a recipient: ${text}`);
      return {order: form.get('subject')};
    },
    accepted: (id) => [200, {id, message: 'Queued. Thank you.'}],
  },
};
