import {execFile} from 'node:child_process';

/**
 * Runs a program to its end. Rejects only if it cannot be started.
 * @param {string[]} command
 * @param {string} [cwd]
 * @returns {Promise<{ok: boolean, output: string}>}
 */
export function run([program, ...args], cwd) {
  return new Promise((resolve, reject) => {
    execFile(program, args, {cwd, maxBuffer: Infinity}, (error, stdout, stderr) => {
      if (error?.code === 'ENOENT') reject(new Error(`${program} is not installed; tools/lint installs it`));
      else resolve({ok: !error, output: stdout + stderr});
    });
  });
}

/**
 * Runs a linter and prints its output if it fails.
 * @param {string[]} command
 * @returns {Promise<boolean>}
 */
export async function passes(command) {
  const {ok, output} = await run(command);
  if (!ok) console.error(output || `${command[0]} failed without output`);
  return ok;
}
