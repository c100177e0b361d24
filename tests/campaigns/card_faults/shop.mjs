// A program with the card example's participants on real servers, with two instances of each participant.
import {execFile, spawn} from 'node:child_process';
import {once} from 'node:events';
import {createWriteStream, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {createInterface} from 'node:readline';
import {setTimeout as sleep} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';

const run = promisify(execFile);
const participants = ['order', 'payment', 'shipping'];
const migrations = fileURLToPath(new URL('../../../migrations/card', import.meta.url));

/** @typedef {{name: string, flags: Record<string, string[]>, variables?: Record<string, string>}} Program flags are by participant */
/** @typedef {{participant: string, name: string, process?: import('node:child_process').ChildProcess, url?: string}} Instance */

/**
 * Repeats `attempt` until it returns something true, and returns that.
 * @template T
 * @param {string} what
 * @param {() => Promise<T> | T} attempt
 * @param {number} [patienceMs]
 */
export async function waitFor(what, attempt, patienceMs = 300_000) {
  for (const deadline = Date.now() + patienceMs; Date.now() < deadline; await sleep(500)) {
    const result = await attempt();
    if (result) return result;
  }
  throw new Error(`timed out waiting for ${what}`);
}

export class Shop {
  /** @type {Instance[]} */
  instances = participants.flatMap((participant) => [1, 2].map((n) => ({participant, name: `${participant}-${n}`})));
  /** @type {string[]} the instances that have ended without being killed */
  crashes = [];
  /** @type {string[]} */
  failedCommands = [];
  /** @type {Record<string, string>} the exports of `quadrille dev` */
  #variables = {};
  #servers;
  #bin;
  #folder;
  #program;
  #requests = 0;

  /**
   * @param {string} bin the folder of the built programs
   * @param {string} folder for data and logs
   * @param {Program} program
   */
  constructor(bin, folder, program) {
    this.#bin = bin;
    this.#folder = folder;
    this.#program = program;
  }

  async startServers() {
    const services = participants.map((name) => `--service=${name}=unused`);
    let isReady = false;
    this.#servers = this.#spawn('servers', 'quadrille', ['dev', '--folder', this.#folder, '--migrations', migrations, ...services], {},
      (line) => (isReady ||= line.includes('Ctrl-C stops')));
    await waitFor('the servers', () => isReady || this.#servers.exitCode !== null);
    for (const [, name, value] of readFileSync(join(this.#folder, 'env'), 'utf8').matchAll(/^export (\w+)='(.*)'$/gm))
      this.#variables[name] = value;
  }

  /** @param {Instance} instance */
  start(instance) {
    const flags = ['--participant', instance.participant, '--instance', instance.name];
    if (instance.participant === 'order') flags.push('--http', '127.0.0.1:0', '--http-dev-caller', 'ada');
    flags.push(...(this.#program.flags[instance.participant] ?? []));
    const variables = {QUADRILLE_DATABASE_URL: this.#database(instance.participant), QUADRILLE_START_TIMEOUT: '120s'};
    const child = this.#spawn(instance.name, this.#program.name, flags, {...this.#program.variables, ...variables}, (line) => {
      const port = line.match(/http on port (\d+)/)?.[1];
      if (port && instance.process === child) instance.url = `http://127.0.0.1:${port}`;
    });
    child.on('exit', (code, signal) => {
      instance.url = undefined;
      if (!child.killed) this.crashes.push(`${instance.name} has ended by itself with ${signal ?? code}`);
    });
    instance.process = child;
  }

  /** @param {Instance} instance */
  async kill(instance) {
    instance.url = undefined;
    const child = instance.process;
    instance.process = undefined;
    await end(child, 'SIGKILL');
  }

  async stop() {
    await Promise.all(this.instances.map((instance) => this.kill(instance)));
    await end(this.#servers, 'SIGTERM');
  }

  /**
   * Sends a request to a running instance of `order` until one answers it.
   * @param {string} path
   * @param {RequestInit} [options]
   */
  request(path, options = {}) {
    return waitFor(`an answer to ${path}`, async () => {
      const urls = this.instances.filter(({participant, url}) => participant === 'order' && url).map(({url}) => url);
      if (urls.length === 0) return null;
      const url = urls[this.#requests++ % urls.length];
      const answer = await fetch(url + path, {...options, signal: AbortSignal.timeout(30_000)})
        .then(async (response) => ({status: response.status, text: await response.text()}))
        .catch(() => null);
      if (!answer || answer.status === 409 || answer.status >= 500) return null;
      if (answer.status >= 400) throw new Error(`${path} has answered ${answer.status} ${answer.text}`);
      return JSON.parse(answer.text);
    });
  }

  /**
   * Runs the command-line tool. Returns null if it fails, as it does when the asked instance is killed.
   * @param {...string} words
   * @returns {Promise<string | null>}
   */
  async quadrille(...words) {
    const options = {env: this.#environment({}), maxBuffer: 1 << 28};
    return run(join(this.#bin, 'quadrille'), words, options).then(({stdout}) => stdout, ({stderr}) => {
      this.failedCommands.push(`${words.join(' ')}: ${stderr}`);
      return null;
    });
  }

  /**
   * Runs SQL as the owner of a participant's database.
   * @param {string} participant
   * @param {string} sql
   */
  async sql(participant, sql) {
    const url = this.#database(participant).replace(/ user=.*/, ' user=postgres');
    const PGPASSWORD = readFileSync(join(this.#folder, 'postgres/password'), 'utf8').trim();
    const psql = run('psql', ['-XAtq', '-v', 'ON_ERROR_STOP=1', url], {env: {...process.env, PGPASSWORD}, maxBuffer: 1 << 28});
    psql.child.stdin.end(sql);
    return (await psql).stdout;
  }

  /**
   * @param {string} participant
   * @param {string} table
   * @returns {Promise<Record<string, any>[]>}
   */
  async rows(participant, table) {
    return JSON.parse(await this.sql(participant, `SELECT coalesce(json_agg(t), '[]') FROM ${table} t`));
  }

  /** @param {string} participant */
  #database(participant) {
    return this.#variables[`${participant.toUpperCase()}_DATABASE`];
  }

  /**
   * The caller's own QUADRILLE_ variables could name other servers, so they are left out.
   * @param {Record<string, string>} variables
   */
  #environment(variables) {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('QUADRILLE_'));
    return {...Object.fromEntries(inherited), QUADRILLE_NATS_URL: this.#variables.QUADRILLE_NATS_URL, ...variables};
  }

  /**
   * Starts a program that ends with this process, and logs its output.
   * @param {string} name
   * @param {string} program
   * @param {string[]} words
   * @param {Record<string, string>} variables
   * @param {(line: string) => void} onLine
   */
  #spawn(name, program, words, variables, onLine) {
    const child = spawn('setpriv', ['--pdeathsig', 'TERM', join(this.#bin, program), ...words], {env: this.#environment(variables)});
    const log = createWriteStream(join(this.#folder, `${name}.log`), {flags: 'a', mode: 0o600});
    for (const input of [child.stdout, child.stderr]) {
      input.pipe(log, {end: false});
      createInterface({input}).on('line', onLine);
    }
    child.on('close', () => log.end());
    return child;
  }
}

/**
 * @param {import('node:child_process').ChildProcess | undefined} child
 * @param {NodeJS.Signals} signal
 */
async function end(child, signal) {
  if (!child || child.exitCode !== null || child.signalCode !== null) return;
  child.kill(signal);
  await once(child, 'exit');
}
