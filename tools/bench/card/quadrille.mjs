// The card example under `quadrille dev run`, with the tracker, fsync and default settings.
import {createHmac, randomUUID} from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import {host, programs, saga, start, subscribe} from '../saga_client.mjs';
import {distance, measureShop, order, ownerOf, participants, ports, post, startBank, startDistance} from './shop.mjs';

await measureShop(async (folder) => {
  const key = randomUUID();
  fs.writeFileSync(`${folder}/key`, key, {mode: 0o600});
  // This wrapper tells the ports that `dev` has chosen, and sends the participant through the proxy.
  fs.writeFileSync(`${folder}/card`, `#!/bin/bash
    echo "$QUADRILLE_HTTP $QUADRILLE_DATABASE_URL" >"$0.\${QUADRILLE_INSTANCE%-*}"
    ${distance > 0 ? `QUADRILLE_DATABASE_URL+=" port=${ports.distance}"` : ''}
    exec "${path.resolve(programs)}/card" "$@"`, {mode: 0o700});
  /** @param {string} name */
  const portsOf = (name) => /:(?<http>\d+) .*port=(?<database>\d+)/.exec(fs.readFileSync(`${folder}/card.${name}`, {encoding: 'utf8', flag: 'a+'}))?.groups ?? {};
  const starting = start(['quadrille', 'dev', 'run', '--folder', `${folder}/system`, '--migrations', 'migrations/card',
    `--set=payment.bank-url=http://${host}:${ports.bank}`, `--set=payment.bank-webhook-key-file=${folder}/key`,
    ...participants.map((name) => `--service=${name}=${folder}/card`)], /Ctrl-C/);
  while (!portsOf('order').database) await Promise.race([starting, sleep(100)]);
  startDistance(portsOf('order').database);
  const output = await starting;
  const [orders, webhooks] = ['order', 'payment'].map((name) => Number(portsOf(name).http));
  startBank((_, body) => post(webhooks, '/bank', body, {'x-signature': createHmac('sha256', key).update(JSON.stringify(body)).digest('hex')}));
  for (const end of ['OrderCompleted', 'OrderCancelled']) subscribe(Number(/nats:\/\/[\d.]+:(\d+)/.exec(output)?.[1]), `evt.*.order.*.${end}`);
  return {run: () => saga(orders, '/orders', order), owner: ownerOf(output, folder)};
});
