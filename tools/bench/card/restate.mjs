// The card example as a Restate workflow with the same tables. Its webhooks are not verified, and its own log is always local.
import {spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import fs from 'node:fs';
import http2 from 'node:http2';
import {createRequire} from 'node:module';
import path from 'node:path';
import {ask, children, host, start} from '../saga_client.mjs';
import {distance, measureShop, order, ownerOf, participants, ports, post, startBank, startDistance} from './shop.mjs';

/** @typedef {{query: (statement: object | string) => Promise<{rowCount: number}>}} Database */
/** @typedef {Database & {connect: () => Promise<Database & {release: () => void}>}} Pool */
/**
 * @typedef {object} Context
 * @property {<Result>(name: string, action: () => Promise<Result>) => Promise<Result>} run
 * @property {(name: string) => {get: () => {orTimeout: (ms: number) => Promise<unknown>}, resolve: (value: unknown) => Promise<void>}} promise
 */

process.env.RESTATE_LOGGING = 'ERROR';
const packages = path.resolve('build/restate/node_modules');
const load = createRequire(packages);
const restate = load('@restatedev/restate-sdk');
/** @type {Record<string, Pool>} */
const pools = {};

/** @type {(database: Database, name: string, text: string, ...values: unknown[]) => Promise<boolean>} */
const change = async (database, name, text, ...values) => (await database.query({name, text, values})).rowCount > 0;

/**
 * A step of Restate may run twice, so this one also stores the order's id.
 * @param {import('./shop.mjs').Order} placed
 */
async function ship({order_id: id, lines}) {
  const client = await pools.shipping.connect();
  try {
    await client.query('BEGIN');
    let isTaken = true;
    if (await change(client, 'once', 'INSERT INTO shipments VALUES ($1) ON CONFLICT DO NOTHING', id))
      for (const {item, count} of [...lines].sort((a, b) => a.item.localeCompare(b.item)))
        isTaken &&= await change(client, 'take', 'UPDATE stock SET count = count - $2 WHERE item = $1 AND count >= $2', item, count);
    await client.query(isTaken ? 'COMMIT' : 'ROLLBACK');
    return isTaken;
  } finally {
    client.release();
  }
}

/**
 * @param {Context} context
 * @param {import('./shop.mjs').Order} placed
 */
async function purchase(context, placed) {
  const {order_id: id, account, cents} = placed;
  /** @type {(route: string, body: object) => Promise<{id?: string, status?: string}>} */
  const call = (route, body) => post(ports.bank, route, body, {'idempotency-key': id + route}).then(JSON.parse);
  /** @param {{id?: string}} paid */
  const book = (paid) => change(pools.payment, 'book', 'INSERT INTO payments VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', id, paid.id, cents);
  /** @param {string} status */
  const end = (status) => context.run('end', () => change(pools.order, 'end', 'UPDATE orders SET status = $2 WHERE order_id = $1', id, status));
  await context.run('place', () =>
    change(pools.order, 'place', 'INSERT INTO orders (order_id, account, cents) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', id, account, cents));
  const charge = await context.run('charge', async () => {
    const answer = await call('/charges', {amount: cents, order: id});
    if (answer.status === 'succeeded') await book(answer);
    return answer;
  });
  if (!charge.id) return end('cancelled');
  if (charge.status === 'pending') {
    await context.promise('paid').get().orTimeout(900_000);
    await context.run('book', () => book(charge));
  }
  if (await context.run('ship', () => ship(placed))) return end('shipped');
  await context.run('refund', async () => {
    await call('/refunds', {charge: charge.id});
    await change(pools.payment, 'refund', 'UPDATE payments SET refunded = true WHERE order_id = $1', id);
  });
  return end('cancelled');
}

/** @param {string} folder */
async function startRestate(folder) {
  fs.writeFileSync(`${folder}/restate.toml`, `
    disable-telemetry = true
    disable-prometheus = true
    rocksdb-disable-statistics = true
    log-filter = "warn"
    default-num-partitions = 2
    listen-mode = "tcp"
    bind-ip = "${host}"
    advertised-host = "${host}"
    bind-port = ${ports.fabric}
    admin = { bind-port = ${ports.admin}, disable-web-ui = true }
    ingress = { bind-port = ${ports.ingress} }`);
  children.push(spawn(`${packages}/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`, ['--config-file', 'restate.toml'],
      {cwd: folder, stdio: 'ignore', env: {HOME: folder, DO_NOT_TRACK: '1', AWS_EC2_METADATA_DISABLED: 'true', AWS_REGION: 'none'}}));
  /** @type {(context: Context, body: {data: unknown}) => Promise<void>} */
  const notice = (context, body) => context.promise('paid').resolve(body.data);
  const services = [restate.workflow({name: 'purchase', handlers: {run: purchase, notice}})];
  http2.createServer(restate.createEndpointHandler({services})).listen(ports.workflow, host).unref();
  await post(ports.admin, '/deployments', {uri: `http://${host}:${ports.workflow}`});
  await post(ports.admin, '/query', {query: 'SELECT count(*) FROM sys_journal'});  // waits for its partitions
}

await measureShop(async (folder) => {
  const output = await start(['quadrille', 'dev', '--folder', `${folder}/system`, '--migrations', 'migrations/card',
    ...participants.map((name) => `--service=${name}=true`)], /Ctrl-C/);
  const owner = ownerOf(output, folder);
  const {port, password} = /port=(?<port>\d+).*password=(?<password>.*)/.exec(owner('order'))?.groups ?? {};
  startDistance(port);
  const {Pool} = load('pg');
  for (const database of participants)
    pools[database] = new Pool({host, port: distance > 0 ? ports.distance : port, user: 'postgres', password, database, max: 8}).on('error', () => {});
  ask(owner('shipping'), 'CREATE TABLE shipments (order_id text PRIMARY KEY)');
  await startRestate(folder);
  startBank((id, body) => post(ports.ingress, `/purchase/${id}/notice/send`, body, {'idempotency-key': body.id}));
  const run = async (id = randomUUID(), began = performance.now()) => {
    await post(ports.ingress, `/purchase/${id}/run`, order(id));
    return performance.now() - began;
  };
  return {run: () => run(), owner};
});
