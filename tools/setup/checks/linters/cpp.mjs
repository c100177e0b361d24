// clang-tidy spends most of its time in library headers. The selected files of each unity source are therefore checked
// as one translation unit, without the target's other files. Small units of one top folder are checked together, and
// a clean result is cached.
import {createHash} from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {passes, run} from './process.mjs';

/** @typedef {{directory: string, command: string, file: string}} CompileCommand */
/** @typedef {[CompileCommand, string[]]} Unit */

const clangTidy = 'clang-tidy-19';

/** @param {string} text */
const digest = text => createHash('sha256').update(text).digest('hex');

/** @param {string} file */
const includesOf = file => [...fs.readFileSync(file, 'utf8').matchAll(/^#include "(.+)"/gm)].map(match => match[1]);

/**
 * @param {string} build
 * @returns {Map<string, CompileCommand>} The command that compiles each source file.
 */
function readCommands(build) {
  const database = path.join(build, 'compile_commands.json');
  if (!fs.existsSync(database)) throw new Error(`${database} is missing; build first, or name a folder with --build`);
  const commands = new Map();
  for (const entry of JSON.parse(fs.readFileSync(database, 'utf8'))) {
    const sources = entry.file.includes('/Unity/unity_') ? includesOf(entry.file) : [entry.file];
    // A target that was not built may lack its generated headers.
    const isBuilt = fs.existsSync(path.resolve(entry.directory, / -o (\S+)/.exec(entry.command)?.[1] ?? ''));
    for (const source of sources.filter(fs.existsSync).map((/** @type {string} */ name) => fs.realpathSync(name))) {
      if (isBuilt || !commands.has(source)) commands.set(source, entry);
    }
  }
  return commands;
}

/**
 * Whether an include refers to a header. If several headers match the name, it must be the nearest to the includer.
 * @param {string} includer
 * @param {string} name
 * @param {string} header
 * @param {Iterable<string>} files
 */
function refersTo(includer, name, header, files) {
  if (!header.endsWith(`/${name}`)) return false;
  /** @param {string} file */
  const distance = file => path.relative(includer, file).split('/').length;
  return ![...files].some(other => other !== header && other.endsWith(`/${name}`) && distance(other) <= distance(header));
}

/**
 * A header borrows the command of the first source that includes it, directly or through other headers.
 * @param {string} file
 * @param {Map<string, CompileCommand>} commands
 * @param {Map<string, string[]>} includes
 */
function commandFor(file, commands, includes) {
  const candidates = new Set([file]);
  for (const candidate of candidates) {
    const command = commands.get(candidate);
    if (command) return command;
    for (const [includer, names] of includes) {
      const matches = names.some(name => candidate === path.resolve(includer, '..', name) ||
                                         (name.includes('/') && refersTo(includer, name, candidate, includes.keys())));
      if (matches) candidates.add(includer);
    }
  }
  throw new Error(`no target compiles or includes ${file}; add it to a target and build again`);
}

/**
 * Groups neighbouring units. A group has at most one `main`.
 * @param {Unit[]} units
 */
function groupUnits(units) {
  const maxFiles = 24;
  /** @param {Unit} unit */
  const hasMain = ([, files]) => files.some(file => /\bint (main|LLVMFuzzerTestOneInput)\(/.test(fs.readFileSync(file, 'utf8')));
  /** @param {Unit} unit */
  const topFolder = ([, files]) => path.relative('.', files[0]).split('/')[0];
  /** @type {Unit[][]} */
  const groups = [];
  for (const unit of units) {
    const group = groups.find(others => topFolder(others[0]) === topFolder(unit) && !(hasMain(unit) && others.some(hasMain)) &&
                                        [...others, unit].flatMap(([, files]) => files).length <= maxFiles);
    if (group) group.push(unit);
    else groups.push([unit]);
  }
  return groups;
}

/**
 * @param {Unit[]} group
 * @param {string} build
 * @returns {Promise<boolean>}
 */
async function lintGroup(group, build) {
  const [entry] = group[0];
  const files = group.flatMap(([, members]) => members);
  const furtherFlags = new Set(group.slice(1).flatMap(([other]) => other.command.match(/ (-I|-isystem |-D)(\\.|"(\\.|[^"\\])*"|[^\s"\\])+/g) ?? []));
  const folder = path.join(build, 'clang-tidy', digest(files.join()));
  const unit = path.join(folder, 'unit.cpp');
  // Without the precompiled header, the check also finds missing includes.
  const compiler = entry.command.replace(/ -o .*$/, '').replace(/ (-Xclang )?-include(-pch)? (-Xclang )?\S*cmake_pch\S*/g, '') +
                   [...furtherFlags].join('');
  fs.mkdirSync(folder, {recursive: true});
  fs.writeFileSync(unit, files.map(file => `#include "${file}"\n`).join(''));
  fs.writeFileSync(path.join(folder, 'compile_commands.json'),
                   JSON.stringify([{directory: entry.directory, file: unit, command: `${compiler} -w -c "${unit}"`}]));
  const command = [
    clangTidy, '--quiet', '--config-file=.clang-tidy', '--header-filter=.*',
    `--line-filter=${JSON.stringify(files.map(name => ({name})))}`, '-p', folder, unit,
  ];

  // -C keeps comments, so that removing a NOLINT invalidates the cache.
  const preprocessed = await run(['sh', '-c', `${compiler} -w -E -C "$0"`, unit], entry.directory);
  const key = digest([command, compiler, fs.readFileSync('.clang-tidy'), preprocessed.output].join());
  const stamp = path.join(folder, 'clean');
  if (preprocessed.ok && fs.existsSync(stamp) && fs.readFileSync(stamp, 'utf8') === key) return true;
  let clean = group.length === 1 ? await passes(command) : (await run(command)).ok;
  if (!clean && group.length > 1) {
    // Files of different targets may define the same name, so only the findings of a single unit count.
    console.error(`Checking the units of ${unit} one by one ...`);
    clean = true;
    for (const member of group) clean = await lintGroup([member], build) && clean;
  }
  if (clean) fs.writeFileSync(stamp, key);
  return clean;
}

/**
 * @param {string[]} files The files to check.
 * @param {string[]} allFiles Every C++ file of the repository.
 * @param {string} build Absolute path of a build folder in which the generated headers exist.
 * @returns {Promise<boolean>} Whether all are clean.
 */
export async function lintCpp(files, allFiles, build) {
  if (files.length === 0) return true;
  const commands = readCommands(build);
  // Selected files come first, so that a header joins a unit that is checked anyway.
  const includes = new Map([...files, ...allFiles].map(file => [path.resolve(file), includesOf(file)]));
  /** @type {Map<CompileCommand, string[]>} */
  const units = new Map();
  for (const file of files.map(name => path.resolve(name))) {
    const command = commandFor(file, commands, includes);
    units.set(command, [...units.get(command) ?? [], file]);
  }

  const queue = groupUnits([...units]).values();
  let clean = true;
  await Promise.all(Array.from({length: os.availableParallelism()}, async () => {
    for (const group of queue) {
      if (!await lintGroup(group, build)) clean = false;
    }
  }));
  return clean;
}
