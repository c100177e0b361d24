// ESLint for all JavaScript, and tsc for JavaScript outside tests/.
import fs from 'node:fs';
import {passes, run} from './process.mjs';

const configuration = 'tools/setup/checks/linters';
const folder = 'build/lint';
const modules = `${folder}/node_modules`;

async function install() {
  const manifest = fs.readFileSync(`${configuration}/package.json`, 'utf8');
  const stamp = `${modules}/installed.json`;
  if (fs.existsSync(stamp) && fs.readFileSync(stamp, 'utf8') === manifest) return;
  fs.mkdirSync(folder, {recursive: true});
  fs.writeFileSync(`${folder}/package.json`, manifest);
  const {ok, output} = await run(['npm', 'install', '--ignore-scripts', '--no-audit', '--no-package-lock'], folder);
  if (!ok) throw new Error(`npm could not install the linters:\n${output}`);
  fs.writeFileSync(stamp, manifest);
}

/** @param {string[]} files */
async function checkTypes(files) {
  if (files.length === 0) return true;
  const {ok, output} = await run([
    `${modules}/.bin/tsc`, '--checkJs', '--noEmit', '--strict', '--skipLibCheck', '--target', 'es2022',
    '--module', 'preserve', '--typeRoots', `${modules}/@types`, '--types', 'node', ...files,
  ]);
  if (ok) return true;
  // tsc also reports on imported files, which may be exempt.
  const findings = output.split(/\n(?=\S)/).filter(finding => {
    const file = finding.match(/^(.+?)\(\d+,\d+\): /)?.[1];
    return !file || files.includes(file);
  });
  for (const finding of findings) console.error(finding);
  return findings.length === 0;
}

/**
 * @param {string[]} files Paths from the repository root.
 * @returns {Promise<boolean>} Whether all are clean.
 */
export async function lintJavaScript(files) {
  if (files.length === 0) return true;
  await install();
  const results = await Promise.all([
    passes([`${modules}/.bin/eslint`, '--max-warnings=0', '--config', `${configuration}/eslint.config.mjs`, ...files]),
    checkTypes(files.filter(file => !file.startsWith('tests/'))),
  ]);
  return results.every(Boolean);
}
