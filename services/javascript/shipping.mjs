// The shipping service of the purchase saga. After an error it exits, systemd restarts it, and NATS delivers again.
// usage: node shipping.mjs SETTINGS_FILE
import {randomUUID} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {jetstream, jetstreamManager} from '@nats-io/jetstream';
import {connect, headers} from '@nats-io/transport-node';
import pg from 'pg';
import protobuf from 'protobufjs';

/** @type {(text: string, pattern: RegExp) => Record<string, string>} */
const pairs = (text, pattern) => Object.fromEntries([...text.matchAll(pattern)].map(match => match.slice(1)));
const file = process.argv[2];
const settings = pairs(readFileSync(file, 'utf8').replaceAll('{config-folder}', dirname(file)), /^(\S+) = "(.*)"/gm);
const {dbname, sslrootcert, sslmode = 'disable', ...login} = pairs(settings['database-url'], /(\w+)='([^']*)'/g);
const ssl = sslmode !== 'disable' && {host: login.host, ca: sslrootcert && readFileSync(sslrootcert)};
const pool = new pg.Pool({...login, database: dbname, ssl, max: 4});
const urls = settings['nats-url'].split(',').map(url => new URL(url));
const tls = settings['tls-ca'] || urls[0].protocol === 'tls:' ? {host: urls[0].hostname, caFile: settings['tls-ca']} : undefined;
const [{username: user, password: pass}] = urls;
const nats = await connect({servers: urls.map(url => url.host), user, pass, tls, waitOnFirstConnect: true});
const stream = jetstream(nats, {timeout: 30000});
const {config} = await (await jetstreamManager(nats, {checkAPI: false, timeout: 30000})).streams.info('EVT');
const layout = pairs(config.description ?? '', /(\w+)=(\d+)/g);
const [partitions, streams] = [Math.max(16, Number(layout.partitions ?? 1)), Number(layout.streams ?? 1)];
const contract = protobuf.parse(readFileSync(new URL('../contracts/purchase.proto', import.meta.url), 'utf8')).root;

/** @type {Record<string, (db: pg.PoolClient, body: Uint8Array) => Promise<{name: string, reason?: string}>>} */
const steps = {
  'purchase.PaymentCharged': async (db, body) => {
    const {item} = contract.lookupType('PaymentCharged').decode(body).toJSON();
    const taken = await db.query('UPDATE stock SET count = count - 1 WHERE item = $1 AND count > 0', [item]);
    return taken.rowCount ? {name: 'ParcelShipped'} : {name: 'ShipmentRefused', reason: 'out of stock'};
  },
  'purchase.OrderExpired': async () => ({name: 'ShipmentRefused', reason: 'timed out'}),
};

/** @type {(db: pg.PoolClient, cause: Record<string, string>, body: Uint8Array) => Promise<void>} */
async function decide(db, cause, body) {
  const key = cause['ce-encoding'] ? decodeURIComponent(cause['ce-subject']) : cause['ce-subject'];
  // The payment and the timeout compete for this row, so an order gets exactly one event.
  if (!(await db.query('INSERT INTO decided VALUES ($1) ON CONFLICT DO NOTHING', [key])).rowCount) return;
  const {name, reason} = await steps[cause['ce-type']](db, body);
  const hash = Buffer.from(key).reduce((sum, byte) => Math.imul(sum ^ byte, 16777619) >>> 0, 2166136261);
  const envelope = {
    'ce-specversion': '1.0', 'ce-id': randomUUID(), 'ce-type': `purchase.${name}`, 'ce-source': 'shipping',
    'ce-time': new Date().toISOString(), 'ce-datacontenttype': 'application/protobuf', 'ce-encoding': cause['ce-encoding'],
    'ce-subject': cause['ce-subject'], 'ce-stream': `shipping-${cause['ce-subject']}`, 'ce-version': '1',
    'ce-sagaid': cause['ce-sagaid'], 'ce-causationid': cause['ce-id'], 'ce-hops': `${Number(cause['ce-hops']) + 1}`,
    'traceparent': cause.traceparent, 'tracestate': cause.tracestate,
  };
  const subject = `evt.${hash % partitions}.shipping.shipping.${name}`;
  const payload = contract.lookupType(name).encode({orderId: key, reason}).finish();
  await db.query('INSERT INTO outbox VALUES ($1, $2, $3, $4)', [cause['ce-id'], subject, envelope, payload]);
}

/** @type {(cause: Record<string, string>, body: Uint8Array) => Promise<void>} */
async function handle(cause, body) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const claimed = await db.query('INSERT INTO inbox VALUES ($1) ON CONFLICT DO NOTHING', [cause['ce-id']]);
    if (claimed.rowCount) await decide(db, cause, body);
    await db.query('COMMIT');
  } catch (error) {
    if (error instanceof pg.DatabaseError && !/^2[23]/.test(error.code ?? '')) throw error;  // 22 and 23 mean bad data
    await db.query('ROLLBACK');
    await db.query('INSERT INTO parked VALUES ($1, $2, $3)', [cause, body, String(error)]);
    console.error(`parked ${cause['ce-id']}; the table parked has the reason`);
  }
  for (const {subject, envelope, payload} of (await db.query('SELECT * FROM outbox WHERE cause = $1', [cause['ce-id']])).rows) {
    const fields = headers();
    for (const name in envelope) fields.set(name, envelope[name]);
    await stream.publish(subject, payload, {headers: fields, msgID: envelope['ce-id']});
    await db.query('DELETE FROM outbox WHERE cause = $1', [cause['ce-id']]);
  }
  db.release();
}

/** @param {import('@nats-io/jetstream').Consumer} consumer */
async function read(consumer) {
  for await (const message of await consumer.consume({max_messages: 16})) {
    const cause = Object.fromEntries([...message.headers ?? []].map(([name, values]) => [name, values[0]]));
    if (Object.hasOwn(steps, cause['ce-type'])) await handle(cause, message.data);
    message.ack();
  }
}

for (const context of ['payment', 'order'])
  for (let p = 0; p < partitions; ++p)
    read(await stream.consumers.get(streams > 1 ? `EVT_${p % streams}` : 'EVT', `shipping-${context}-${p}`));
console.log('shipping is ready');
throw await nats.closed() ?? new Error('the connection to NATS is closed');
