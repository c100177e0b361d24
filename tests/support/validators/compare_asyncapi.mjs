// compare_asyncapi.mjs QUADRILLE FOLDER FIRST_SEED COUNT [--schemas]: compares the connections that Quadrille finds in
// generated systems with those that follow from the reading of @asyncapi/parser. Exit code 1 if they differ.
// After changing the generator, add --schemas to check its documents against AsyncAPI's JSON Schemas. Compiling these
// takes most of the parser's time and does not affect its reading.
import {spawnSync} from 'node:child_process';
import fs from 'node:fs';
import {Parser} from '@asyncapi/parser';
import {stringify} from 'yaml';
import {generateSystem, protocols, segments} from './asyncapi_systems.mjs';

/** @typedef {{service: string, step: string, sends: boolean, name: string, protocol: string, address: string, reach: string[]}} Use */

const [quadrille, folder, firstSeed, count, option] = process.argv.slice(2);
const withoutSchemas = {'asyncapi-document-resolved': 'off', 'asyncapi-document-unresolved': 'off'};
const parser = new Parser({ruleset: {recommended: false, rules: option === '--schemas' ? {} : withoutSchemas}});

/**
 * The addresses that a pattern covers, out of all those that generated documents can share.
 * @param {string} pattern
 * @param {string} protocol
 * @param {(parameter: string) => string[] | undefined} valuesOf
 */
function reachOf(pattern, protocol, valuesOf) {
  const {separator, one, many} = protocols[protocol];
  const next = `[${separator}]`;
  const segment = `[^${separator}]+`;
  const expression = pattern.split(separator).map(part => {
    if (part === many) return `(${next}${segment})${many === '>' ? '+' : '*'}`;
    if (part === one) return next + segment;
    return next + part.replace(/\{(\w+)\}/, (_, name) => `(${valuesOf(name)?.join('|') ?? segment})`);
  }).join('');
  const addresses = [['top']];
  for (const address of addresses) {
    if (address.length < 4) addresses.push(...segments.map(last => [...address, last]));
  }
  return addresses.map(address => separator + address.join(separator))
    .filter(address => new RegExp(`^${expression}$`).test(address));
}

/**
 * @param {string} file
 * @returns {Promise<Use[]>}
 */
async function readWithParser(file) {
  const {document, diagnostics} = await parser.parse(fs.readFileSync(file, 'utf8'));
  if (!document) throw new Error(`${file}: ${JSON.stringify(diagnostics.filter(one => one.severity === 0))}`);
  /** @type {(step: string, sends: boolean, channel: any, messages: any, keys?: string[]) => Use[]} */
  const usesOf = (step, sends, channel, messages, keys) => {
    const spelling = channel.servers().all()[0].protocol();
    const protocol = Object.keys(protocols).find(name => spelling.includes(name)) ?? '';
    const valuesOf = (/** @type {string} */ name) => channel.parameters().get(name).schema()?.enum();
    const address = keys?.[0] ?? channel.bindings().get('kafka')?.value().topic ?? channel.address();
    const reach = reachOf(address, protocol, valuesOf);
    const service = document.info().title();
    // The parser does not always apply traits to the messages of a reply.
    const nameOf = (/** @type {any} */ message) => message.name() ?? message.traits().all().at(-1).name();
    return messages.all().map(nameOf).map((/** @type {string} */ name) => ({service, step, sends, name, protocol, address, reach}));
  };
  return document.operations().all().flatMap(operation => {
    const id = operation.operationId() ?? operation.id();
    const sends = operation.isSend();
    const keys = operation.bindings().get('amqp')?.value().cc;
    const uses = usesOf(id, sends, operation.channels().all()[0], operation.messages(), keys);
    const reply = operation.reply();
    if (!reply) return uses;
    const messages = reply.json().messages ? reply.messages() : reply.channel().messages();
    return [...uses, ...usesOf(sends ? `${id} reply` : id, !sends, reply.channel(), messages)];
  });
}

/** @param {Use[]} uses */
function expectedEdges(uses) {
  const edges = new Set();
  const label = (/** @type {Use} */ use) => `${use.service}.${use.step}`;
  /** @type {(one: Use, other: Use) => boolean} */
  const meet = (one, other) => other.sends !== one.sends && other.protocol === one.protocol &&
    (one.protocol !== 'ws' || other.service !== one.service) && other.reach.some(address => one.reach.includes(address));
  const isSole = (/** @type {Use} */ use) =>
    uses.every(other => other.service !== use.service || other.address !== use.address || other.name === use.name);
  const hasNamesake = (/** @type {Use} */ use) =>
    uses.some(other => other.service !== use.service && other.name === use.name && meet(use, other));
  for (const use of uses) {
    const peers = uses.filter(other => meet(use, other) && (other.name === use.name ||
      (other.service !== use.service && [use, other].every(isSole) && ![use, other].every(hasNamesake))));
    if (peers.length === 0) edges.add(use.sends ? `${label(use)} -> ?: ${use.name}` : `? -> ${label(use)}: ${use.name}`);
    for (const peer of use.sends ? peers : []) edges.add(`${label(use)} -> ${label(peer)}: ${use.name}`);
  }
  return edges;
}

/** @param {string} system */
function actualEdges(system) {
  const {stdout, stderr} = spawnSync(quadrille, ['check', system, '--format', 'json'], {encoding: 'utf8'});
  if (!stdout) throw new Error(stderr);
  const {participants, events} = JSON.parse(stdout).model;
  /** @type {{label: string, receives: string[], sends: string[]}[]} */
  const steps = participants.flatMap((/** @type {any} */ service) => service.steps.map((/** @type {any} */ step) => ({
    label: `${service.name}.${step.name}`,
    receives: step.triggers,
    sends: step.outcomes.flatMap((/** @type {any} */ outcome) => outcome.events),
  })));
  const edges = new Set();
  for (const {name} of events) {
    const ends = (/** @type {'sends' | 'receives'} */ side) => {
      const labels = steps.filter(step => step[side].includes(name)).map(step => step.label);
      return labels.length > 0 ? labels : ['?'];
    };
    for (const from of ends('sends')) {
      for (const to of ends('receives')) edges.add(`${from} -> ${to}: ${name.split(' ')[0]}`);
    }
  }
  return edges;
}

let connections = 0;
for (let seed = Number(firstSeed); seed < Number(firstSeed) + Number(count); seed++) {
  const system = `${folder}/${seed}`;
  fs.mkdirSync(system, {recursive: true});
  const uses = [];
  for (const [index, document] of generateSystem(seed).entries()) {
    const asYaml = (seed + index) % 2 === 0;
    const file = `${system}/${document.info.title}.${asYaml ? 'yaml' : 'json'}`;
    fs.writeFileSync(file, asYaml ? stringify(document) : JSON.stringify(document, null, 1));
    uses.push(...await readWithParser(file));
  }
  const expected = expectedEdges(uses);
  const actual = actualEdges(system);
  const differences = [
    ...[...expected].filter(edge => !actual.has(edge)).map(edge => `lost ${edge}`),
    ...[...actual].filter(edge => !expected.has(edge)).map(edge => `invented ${edge}`),
  ];
  for (const difference of differences) console.error(`seed ${seed}: ${difference}`);
  if (differences.length > 0) process.exitCode = 1;
  connections += [...expected].filter(edge => !edge.includes('?')).length;
}
console.log(`compared ${connections} connections`);
if (connections === 0) process.exitCode = 1;
