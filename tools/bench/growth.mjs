// The time and the memory of the tool's commands, on a small input and on one that is ten times as large.
// usage: [BIN=FOLDER] [SIZE=1] node tools/bench/growth.mjs [contracts] [recordings] [reruns]
// BIN needs quadrille, quadrille-tracker and bench-growth. SIZE scales both inputs. The processor time includes the
// programs that a command starts, but not the servers.
import {spawnSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';

import {benchmark, programs, saga, start, subscribe} from './saga_client.mjs';

const participants = ['carts', 'pricing', 'accounts'];
const program = `${programs}/bench-growth`;
const scale = Number(process.env.SIZE ?? 1);
const folder = fs.mkdtempSync(`${os.tmpdir()}/quadrille-growth-`);

/** @param {string} name */
const isWanted = (name) => process.argv.length === 2 || process.argv.includes(name);

/**
 * Runs `quadrille`, and returns its elapsed time and its processor time in seconds, and its peak memory in MB.
 * @param {string[]} command
 * @returns {number[]}
 */
function cost(command) {
  const usage = `import resource as r, subprocess as s, sys, time
began, before = time.monotonic(), r.getrusage(r.RUSAGE_CHILDREN)
if s.run(sys.argv[1:], stdout=s.DEVNULL).returncode not in (0, 1): sys.exit(2)  # 1 is a finding
used = r.getrusage(r.RUSAGE_CHILDREN)
print(time.monotonic() - began, sum(used[:2]) - sum(before[:2]), used.ru_maxrss / 1024)`;
  const run = spawnSync('python3', ['-c', usage, `${programs}/quadrille`, ...command], {encoding: 'utf8'});
  if (run.status !== 0) throw new Error(`quadrille ${command.join(' ')} has failed: ${run.stderr}`);
  return run.stdout.split(' ').map(Number);
}

/**
 * @param {string} what the size counts
 * @param {number} size of the small input
 * @param {(size: number) => Promise<Record<string, string[]>>} prepare makes an input, and returns the commands that
 *     read it
 */
async function compare(what, size, prepare) {
  const sizes = [size, 10 * size].map((one) => Math.round(scale * one));
  /** @param {number} one */
  const costs = async (one) =>
      new Map(Object.entries(await prepare(one)).map(([name, command]) => [name, cost(command)]));
  const [small, large] = [await costs(sizes[0]), await costs(sizes[1])];
  console.log(`${sizes.join(' and ')} ${what}:`);
  for (const [name, before] of small) {
    const after = large.get(name) ?? [];
    /** @type {(column: number, digits: number) => string} */
    const both = (column, digits) => `${before[column].toFixed(digits)} and ${after[column].toFixed(digits)}`;
    console.log(`  ${name.padEnd(28)} ${both(0, 2)} s; processor ${both(1, 2)} s, ${
        (after[1] / before[1]).toFixed(1)} times; ${both(2, 0)} MB`);
  }
}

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

/** @param {number} steps */
async function onContracts(steps) {
  const contracts = writeChain(steps);
  return {
    'check': ['check', contracts],
    'graph, outline': ['graph', contracts],
    'graph, report': ['graph', contracts, '-o', `${folder}/report.html`],
    'expand': ['expand', contracts],
    'diff': ['diff', contracts, contracts],
    'export, AsyncAPI': ['export', contracts, '--format=asyncapi', '--of=s1'],
  };
}

/** Starts the participants, tells the commands where they are, and returns a function that records sagas. */
async function startShop() {
  const output = await start(['quadrille', 'dev', 'run', ...participants.map((name) => `--service=${name}=${program}`)], /Ctrl-C/);
  const [natsUrl, natsPort] = /nats:\/\/[\d.]+:(\d+)/.exec(output) ?? [];
  const port = Number(/:(\d+)\s+\(carts\)/.exec(output)?.[1]);
  process.env.QUADRILLE_NATS_URL = natsUrl;
  process.env.QUADRILLE_TRACKER = /(http:\S+).*\btracker\b/.exec(output)?.[1];
  subscribe(Number(natsPort), 'evt.*.carts.*.CartPaid');
  /**
   * Pays carts, and returns the id of one.
   * @type {(carts: number, items: number, account?: string) => Promise<string>}
   */
  return async (carts, items, account) => {
    let cart = '';
    await Promise.all(Array.from({length: 16}, async () => {
      while (carts-- > 0) await saga(port, '/open', (key) => ({cart_id: cart = key, account: account ?? key, items}));
    }));
    await sleep(3000);  // the tracker gathers events under load
    return cart;
  };
}

async function compareRecordings() {
  const pay = await startShop();
  const whatIf = ['case', 'what-if', ...participants.map((name) => `--participant=${name}=${program}`)];
  let recorded = 0;
  if (isWanted('recordings'))
    await compare('sagas in the stream', 500, async (sagas) => {
      const cart = await pay(sagas - recorded, 1);
      recorded = sagas;
      const archive = `${folder}/${sagas}.qarc`;
      return {
        'status': ['status'],
        'saga list': ['saga', 'list'],
        'saga list, CSV': ['saga', 'list', '--format=csv'],
        'saga show': ['saga', 'show', cart],
        'where': ['where', cart],
        'replay': ['replay', cart],
        'debug': ['debug', cart, '--program', program],
        'conform': ['conform', 'tools/bench/growth'],
        'archive create': ['archive', 'create', archive],
        'archive verify': ['archive', 'verify', archive],
        'case export --all': ['case', 'export', '--all', '--output', `${folder}/${sagas}.case`],
        'case what-if': whatIf,
      };
    });
  if (!isWanted('reruns')) return;
  await compare(
      'items of a fan-out', 50, async (items) => ({debug: ['debug', await pay(1, items), '--program', program]}));
  /** @param {number} carts */
  const rerunOneAccount = async (carts) => {
    const from = new Date().toISOString();
    await pay(carts, 1, from);
    return {'case what-if': [...whatIf, '--from', from]};
  };
  await compare('sagas of one account', 100, rerunOneAccount);
  process.env.GROWTH_FEE = '1';
  await compare('sagas of one account, of which the first changes', 100, rerunOneAccount);
}

await benchmark(async () => {
  if (isWanted('contracts')) await compare('steps of a saga', 30, onContracts);
  if (isWanted('recordings') || isWanted('reruns')) await compareRecordings();
}).finally(() => fs.rmSync(folder, {recursive: true}));
