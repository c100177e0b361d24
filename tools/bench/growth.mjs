// The time and the memory of what users call, on a small input and on one that is ten times as large.
// usage: [BIN=FOLDER] [SIZE=1] node tools/bench/growth.mjs [contracts] [recordings] [reruns] [library] [projects]
// BIN needs the targets benchmarks and installable. SIZE scales both inputs. The processor time includes the programs
// that a command starts, but not the servers.
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';

import {compare, cost} from './growth/costs.mjs';
import {benchmark, databaseOf, programs, saga, start, subscribe} from './saga_client.mjs';

const participants = ['carts', 'pricing', 'accounts'];
const program = `${programs}/bench-growth`;
const tool = `${programs}/quadrille`;
const contract = 'tools/bench/growth';
const folder = fs.mkdtempSync(`${os.tmpdir()}/quadrille-growth-`);

/** @param {string} name */
const isWanted = (name) => process.argv.length === 2 || process.argv.includes(name);

/**
 * Writes a saga in which each step has a participant and a compensation, and returns its folder.
 * @param {number} steps
 * @returns {string}
 */
function writeChain(steps) {
  let text = `syntax = "proto3"; package chain; import "quadrille/v1/options.proto";
    option (quadrille.v1.saga) = {name: "chain" key: "id" owner: "bench" deadline: {seconds: 60}
      started_by: "Done0" completed_by: "Done${steps}" cancelled_by: "Undone0"};
    service Front { rpc Start(Begin) returns (Done0); rpc Cancel(Back0) returns (Undone0); }
    message Begin { string id = 1; } message Done0 { string id = 1; } message Undone0 { string id = 1; }`;
  for (let i = 1; i <= steps; ++i) {
    const [kind, undo, undone] = i === steps ? ['kind: PIVOT', '', ''] :
      ['compensated_by: "Undo"', `rpc Undo(Back${i}) returns (Undone${i});`, `Undone${i} undone = 2;`];
    text += `
      service S${i} { rpc Do(Done${i - 1}) returns (Done${i}) { option (quadrille.v1.step) = {or_fails: "Failed${i}" ${kind}}; } ${undo} }
      message Back${i - 1} { oneof cause { Failed${i} failed = 1; ${undone} } }`;
    for (const name of ['Done', 'Failed', ...undone ? ['Undone'] : []]) text += ` message ${name}${i} { string id = 1; }`;
  }
  const contracts = fs.mkdtempSync(`${folder}/chain-`);
  fs.writeFileSync(`${contracts}/chain.proto`, text);
  return contracts;
}

/**
 * Puts the tool before each command.
 * @param {Record<string, string[]>} commands
 * @returns {Record<string, string[]>}
 */
const ofTool = (commands) =>
    Object.fromEntries(Object.entries(commands).map(([name, words]) => [name, [tool, ...words]]));

/** @param {number} steps */
async function onContracts(steps) {
  const contracts = writeChain(steps);
  return ofTool({
    'check': ['check', contracts],
    'graph, outline': ['graph', contracts],
    'graph, report': ['graph', contracts, '-o', `${folder}/report.html`],
    'expand': ['expand', contracts],
    'diff': ['diff', contracts, contracts],
    'export, AsyncAPI': ['export', contracts, '--format=asyncapi', '--of=s1'],
    'can-deploy': ['can-deploy', contracts, '--deployed', contracts],
  });
}

/** Starts the participants, and tells the commands where they are. */
async function startShop() {
  const output = await start(
      [
        'quadrille', 'dev', 'run', '--folder', `${folder}/system`,
        ...participants.map((name) => `--service=${name}=${program}`)
      ],
      /Ctrl-C/);
  const [natsUrl, natsPort] = /nats:\/\/[\d.]+:(\d+)/.exec(output) ?? [];
  const port = Number(/:(\d+)\s+\(carts\)/.exec(output)?.[1]);
  process.env.PGPASSWORD = fs.readFileSync(`${folder}/system/postgres/password`, 'utf8').trim();
  process.env.QUADRILLE_TOKEN_FILE = `${folder}/token`;
  fs.writeFileSync(`${folder}/token`, /token=(\S+)/.exec(output)?.[1] ?? '', {mode: 0o600});
  process.env.QUADRILLE_NATS_URL = natsUrl;
  process.env.QUADRILLE_TRACKER = /(http:\S+).*\btracker\b/.exec(output)?.[1];
  subscribe(Number(natsPort), 'evt.*.carts.*.CartPaid');
  /**
   * Pays carts, and returns the id of one.
   * @type {(carts: number, items: number, account?: string) => Promise<string>}
   */
  const pay = async (carts, items, account) => {
    let cart = '';
    await Promise.all(Array.from({length: 16}, async () => {
      while (carts-- > 0) await saga(port, '/open', (key) => ({cart_id: cart = key, account: account ?? key, items}));
    }));
    await sleep(3000);  // the tracker gathers events under load
    return cart;
  };
  const owners =
      participants.map((name) => `--database-url=${databaseOf(output, name).replace(/user=.*/, 'user=postgres')}`);
  return {pay, owners, cartsDatabase: databaseOf(output, 'carts')};
}

/** @typedef {Awaited<ReturnType<typeof startShop>>} Shop */

const rerun = participants.map((name) => `--participant=${name}=${program}`);

/**
 * What the console asks the tracker for its pages.
 * @param {string} cart
 * @returns {Promise<Record<string, string[]>>}
 */
async function pages(cart) {
  const api = `${process.env.QUADRILLE_TRACKER}/api`;
  const [{saga_id: id}] = (await (await fetch(`${api}/sagas?exact=${cart}`)).json()).sagas;
  const paths =
      ['overview', 'trend', 'flow?saga=cart', 'sagas', `sagas/${id}`, `steps/${id}`, 'parked', 'instances', 'actions'];
  return Object.fromEntries(paths.map(
      (path) => [`page /api/${path.replace(id, 'ID')}`, ['sh', '-c', 'curl -fsS "$0" || exit 2', `${api}/${path}`]]));
}

/** @param {Shop} shop */
async function compareRecordings({pay, owners}) {
  let recorded = 0;
  await compare('sagas in the stream', 500, async (sagas) => {
    const cart = await pay(sagas - recorded, 1);
    recorded = sagas;
    const archive = `${folder}/${sagas}.qarc`;
    const why = ['--why', 'benchmark'];
    return {
      ...await pages(cart),
      ...ofTool({
        'status': ['status'],
        'saga list': ['saga', 'list'],
        'saga list, CSV': ['saga', 'list', '--format=csv'],
        'saga show': ['saga', 'show', cart],
        'saga cancel --dry-run': ['saga', 'cancel', '--saga=cart', '--dry-run'],
        'where': ['where', cart],
        'parked list': ['parked', 'list'],
        'calls list': ['calls', 'list'],
        'step pause': ['step', 'pause', 'pricing.Price', ...why],
        'step resume': ['step', 'resume', 'pricing.Price', ...why],
        'replay': ['replay', cart],
        'debug': ['debug', cart, '--program', program],
        'conform': ['conform', contract],
        'archive create': ['archive', 'create', archive],
        'archive verify': ['archive', 'verify', archive],
        'case run': ['case', 'run', cart, ...rerun],
        'case vary': ['case', 'vary', cart, '--twice=ItemPriced', ...rerun],
        'case to-test': ['case', 'to-test', cart, rerun[2], '-o', `${folder}/${sagas}_test.cpp`],
        'case export --all': ['case', 'export', '--all', '--output', `${folder}/${sagas}.case`],
        'case what-if': ['case', 'what-if', ...rerun],
        'migrate': ['migrate', owners[0]],
        'deploy': ['deploy', contract],
        'recover': ['recover', contract, ...owners],
        'erase, without --apply': ['erase', contract, `--reference=account=${cart}`, ...owners],
        'rebuild': ['rebuild', ...why],
        'republish': [
          'republish', '--archive', archive, `--target=${process.env.QUADRILLE_NATS_URL}`, `--prefix=copy${sagas}`,
          '--pace=max'
        ],
      })
    };
  });
}

/** @param {Shop} shop */
async function compareReruns({pay}) {
  await compare(
      'items of a fan-out', 50, async (items) => ofTool({debug: ['debug', await pay(1, items), '--program', program]}));
  /** @param {number} carts */
  const rerunOneAccount = async (carts) => {
    const from = new Date().toISOString();
    await pay(carts, 1, from);
    return ofTool({'case what-if': ['case', 'what-if', ...rerun, '--from', from]});
  };
  await compare('sagas of one account', 100, rerunOneAccount);
  process.env.GROWTH_FEE = '1';
  await compare('sagas of one account, of which the first changes', 100, rerunOneAccount);
  delete process.env.GROWTH_FEE;
}

/** @param {Shop} shop */
async function compareLibrary({cartsDatabase}) {
  process.env.QUADRILLE_DATABASE_URL = cartsDatabase;
  await compare('steps, sagas, items, runs or commands', 100, async (size) => {
    /** @param {string} use */
    const run = (use) => [`${programs}/bench-library`, use, String(size)];
    return {
      'Scenario, one account': run('scenario'),
      'Choreography': run('sagas'),
      'Choreography, one account': run('account'),
      'Choreography, a fan-out': run('fan-out'),
      'explore_saga': run('explore'),
      'Runtime::submit': run('submit'),
      'the same in a transaction': run('transaction'),
    };
  });
}

/** Builds each example as a user does, without a compiler cache, and again after a step has changed. */
function timeProjects() {
  const prefix = `${folder}/installed`;
  execFileSync('cmake', ['--install', `${programs}/..`, '--prefix', prefix]);
  process.env.CCACHE_DISABLE = '1';
  for (const template of['purchase', 'card']) {
    const build = `${folder}/${template}/build`;
    /** @type {(name: string, command: string[]) => void} */
    const time = (name, command) =>
        console.log(`  ${name.padEnd(28)} ${cost(['sh', '-c', '"$@" || exit 2', '-', ...command])[0].toFixed(2)} s`);
    console.log(`the template ${template}:`);
    time(
        'new project',
        [`${prefix}/bin/quadrille`, 'new', 'project', template, '--template', template, '--folder', folder]);
    time(
        'cmake', ['cmake', '-S', `${folder}/${template}`, '-B', build, '-G', 'Ninja', `-DCMAKE_PREFIX_PATH=${prefix}`]);
    time('the first build', ['ninja', '-C', build, template]);
    for (const file of fs.globSync(`${folder}/${template}/services/{steps,payment}.hpp`))
      fs.appendFileSync(file, '// changed\n');
    time('after a changed step', ['ninja', '-C', build, template]);
  }
}

fs.chmodSync(folder, 0o711);  // PostgreSQL runs as another user if this is root
await benchmark(async () => {
  if (isWanted('contracts')) await compare('steps of a saga', 30, onContracts);
  if (isWanted('projects')) timeProjects();
  if (!['recordings', 'reruns', 'library'].some(isWanted)) return;
  const shop = await startShop();
  if (isWanted('recordings')) await compareRecordings(shop);
  if (isWanted('reruns')) await compareReruns(shop);
  if (isWanted('library')) await compareLibrary(shop);
}, 30).finally(() => fs.rmSync(folder, {recursive: true}));
