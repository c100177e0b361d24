// The campaign that tests/campaigns/vendors describes, for one vendor.
// usage: node main.mjs BIN_FOLDER DATA_FOLDER SAGAS SEED VENDOR
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';

import {randomIntegers} from '../card_faults/orders.mjs';
import {post} from '../card_faults/requests.mjs';
import {Shop, waitFor} from '../card_faults/shop.mjs';
import {Webhooks} from '../card_faults/webhooks.mjs';
import {Mock, requestTimeoutMs} from './mock.mjs';
import {vendors} from './vendors.mjs';

const [bin, folder, sagas, seed, name] = process.argv.slice(2);
const below = randomIntegers(`${seed}/${name}`);
const orders = Array.from({length: Number(sagas)}, (_, index) => ({
  order_id: `o${index}`, account: ['empty', 'pays-later', 'fails-later'][below(6)] ?? 'ada',
  item: below(4) === 0 ? 'lamp' : 'book', cents: 1 + below(9999),
})).map((order) => ({...order, card: order.account}));
const tokenFile = join(folder, 'token');
const keyFile = join(folder, 'webhook-key');
const webhooks = new Webhooks(keyFile, (request) => post(shop, 'payment', '/bank', request, [200]));
const mock = new Mock(vendors[name], tokenFile, below, webhooks);
const flag = vendors[name].decline ? '--bank' : '--mail';
const payment = [`${flag}-url`, await mock.listen(), `${flag}-token-file`, tokenFile, `${flag}-timeout`, `${requestTimeoutMs}ms`,
  '--http', '127.0.0.1:0', '--webhook-key-file', keyFile];
const shop = new Shop(bin, folder, {name: 'vendor-shop', flags: {payment}, variables: {VENDOR: name}});
const isMail = !vendors[name].decline;
let kills = 0;

async function placeOrders() {
  const waiting = orders.values();
  await Promise.all(Array.from({length: 8}, async () => {
    for (const order of waiting) {
      const options = {method: 'POST', headers: {'Idempotency-Key': order.order_id}, body: JSON.stringify(order)};
      await Promise.all([shop.request('/orders', options), sleep(300)]);
    }
  }));
}

/** Expires the token, and kills and restarts an instance of payment. */
async function disturb() {
  await sleep(1000 + below(2000));
  await mock.expireToken();
  await sleep(1000 + below(2000));
  const instance = shop.instances.filter(({participant}) => participant === 'payment')[below(2)];
  await shop.kill(instance);
  kills += 1;
  shop.start(instance);
}

/** @returns {Promise<Map<string, string>>} the last event of each order that has ended */
async function endings() {
  const rows = await shop.sql('order', `SELECT key, type FROM quadrille.events WHERE type ~ 'Order(Completed|Cancelled)$'`);
  return new Map(rows.split('\n').filter(Boolean).map((row) => row.split('|')));
}

/**
 * Compares the mock's ledger with the orders.
 * @param {Map<string, string>} ended
 * @param {Set<string>} listed the orders in `quadrille calls list`
 */
function audit(ended, listed) {
  return orders.flatMap(({order_id: id, account, item, cents}) => {
    const applied = [...mock.ledger.values()].filter(({order}) => order === id);
    const isDeclined = ['empty', 'fails-later'].includes(account) && !isMail;
    const shouldShip = item === 'book' && !isDeclined;
    const isRight = isMail ? applied.length === 1 || (applied.length === 0 && listed.has(id)) :
      !listed.has(id) && applied.length === (isDeclined ? 0 : 1) &&
      applied.every((charge) => charge.cents === cents && charge.refunds === (shouldShip ? 0 : 1));
    return isRight && ended.get(id).endsWith('Completed') === shouldShip ? [] : [`${id}: ${ended.get(id)}, ${JSON.stringify(applied)}`];
  });
}

try {
  await shop.startServers();
  for (const instance of shop.instances) shop.start(instance);
  let isPlaced = false;
  const placing = placeOrders().finally(() => (isPlaced = true));
  await Promise.all([placing, (async () => {
    while (!isPlaced) await disturb();
  })()]);
  const ended = await waitFor('all orders to end', () => endings().then((all) => all.size === orders.length ? all : sleep(1500, null)));
  await waitFor('the last webhooks', () => webhooks.outstanding === 0);
  const listed = JSON.parse(await waitFor('the list of calls', () => shop.quadrille('calls', 'list', '--format', 'json')));
  const violations = [...audit(ended, new Set(listed.map((call) => call.aggregate))), ...webhooks.errors, ...shop.crashes];
  const counts = [...mock.counts].map(([what, count]) => `${count} ${what}`).join(', ');
  console.log(`${name}: ${ended.size} orders, ${mock.ledger.size} applied, ${listed.length} listed, ${kills} kills, ${counts}; ${violations.length} violations`);
  for (const violation of violations) console.error(violation);
  process.exitCode = violations.length > 0 ? 1 : 0;
} catch (error) {
  console.error([`${name}: ${error.message}`, ...webhooks.errors, ...shop.crashes].join('\n'));
  process.exitCode = 1;
} finally {
  await shop.stop();
  mock.close();
}
process.exit(); // after an error, webhooks may still be scheduled
