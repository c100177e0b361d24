// Measures commands for growth.mjs.
import {spawnSync} from 'node:child_process';

const scale = Number(process.env.SIZE ?? 1);

/**
 * Runs a command, and returns its elapsed time and its processor time in seconds, and its peak memory in MB.
 * @param {string[]} command
 * @returns {number[]}
 */
export function cost(command) {
  const usage = `import resource as r, subprocess as s, sys, time
began, before = time.monotonic(), r.getrusage(r.RUSAGE_CHILDREN)
if s.run(sys.argv[1:], stdout=s.DEVNULL).returncode not in (0, 1): sys.exit(2)  # 1 is a finding
used = r.getrusage(r.RUSAGE_CHILDREN)
print(time.monotonic() - began, sum(used[:2]) - sum(before[:2]), used.ru_maxrss / 1024)`;
  const run = spawnSync('python3', ['-c', usage, ...command], {encoding: 'utf8'});
  if (run.status !== 0) throw new Error(`${command.join(' ')} has failed: ${run.stderr}`);
  return run.stdout.split(' ').map(Number);
}

/**
 * @param {string} what the size counts
 * @param {number} size of the small input
 * @param {(size: number) => Promise<Record<string, string[]>>} prepare makes an input, and returns the commands that
 *     read it
 */
export async function compare(what, size, prepare) {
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
