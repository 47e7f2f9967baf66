/**
 * Runs the `make up` cluster as local background processes; called by cluster.sh. For each node,
 * .cluster/ contains its pid and environment (NODE.json, which includes tokens) and its log
 * (NODE.log).
 *   local.mjs up | down | ps | runs | directory | start NODE | stop NODE
 */
import { execFileSync, spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withEnvFile } from './env-file.mjs';
import { describePortConflicts } from './ports.mjs';

const ROOT = join(import.meta.dirname, '../../');
/** Every node preloads this module. */
const LOG_LIMIT = new URL('log-limit.mjs', import.meta.url).href;
const STATE = '.cluster';
/**
 * Node's compile cache, which a node writes when it exits, and `down` keeps. It contains code, so
 * only its owner has access.
 */
const COMPILE_CACHE = `${ROOT}${STATE}/compile-cache`;
/** The Authorization header for the commands that `ready.mjs` prints, if API_TOKEN is set. */
const AUTHORIZATION = `${STATE}/authorization`;
/** The same for the streams gateway, which may have its own token. */
const STREAMS_AUTHORIZATION = `${STATE}/streams-authorization`;
/** A node normally listens almost at once; this timeout allows for a busy machine. */
const LISTEN_TIMEOUT_MS = 30_000;
/** Covers a master's shutdown: up to 3 s to transfer leadership, and 5 s to drain requests. */
const STOP_TIMEOUT_MS = 12_000;
/** A variable that a Compose file interpolates, or passes through by naming it without a value. */
const COMPOSE_VARIABLE = /(?<=\$\{)\w+|\b[A-Z_]+(?=:\s*$)/gm;
/** The same defaults as in Docker: debug logs that trace each message, and huge pages. */
const DEFAULTS = {
  LOG_LEVEL: 'debug',
  LOG_FORMAT: 'pretty',
  FAULT_INJECTION: 'true',
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
};

process.chdir(ROOT);
const isFailover = fs.existsSync(`${STATE}/failover`);
const [command, nodeName] = process.argv.slice(2);
/** The environment that new nodes inherit. The other commands must work even if .env is invalid. */
const settings = ['up', 'start'].includes(command) ? withEnvFile('.env', process.env) : process.env;
const VOTERS = isFailover
  ? ['a', 'b', 'c']
  : ['master', ...numbered('s', 2 + Number(settings.MORE_SECONDARIES || 0), 2)];
/** The read replicas, which join the cluster. */
const READERS = numbered('reader', Number(settings.READERS || 0), 0);
/** Whether this command starts the streams gateway. */
const hasStreams = command === 'up' && settings.STREAMS === '1';
const STREAMS = hasStreams || fs.existsSync(`${STATE}/streams.json`) ? ['streams'] : [];
const NAMES = [...VOTERS, ...READERS, ...STREAMS];
/** The secondaries that `up` configures but does not start. cluster.sh has validated them. */
const OMITTED = process.env.WITHOUT?.match(/\S+/g) ?? [];

/**
 * Numbered node names (s1, s2, ...): at least `minimum`, all that have saved state, and for `up` at
 * least `wanted`.
 */
function numbered(name, wanted, minimum) {
  const files = fs.existsSync(STATE) ? fs.readdirSync(STATE) : [];
  const pattern = new RegExp(`^${name}(\\d+)\\.json$`);
  const known = files.map((file) => Number(pattern.exec(file)?.[1] ?? 0));
  const length = Math.max(minimum, command === 'up' ? wanted : 0, ...known);
  return Array.from({ length }, (_, index) => `${name}${index + 1}`);
}

// --- node state ------------------------------------------------------------------------------------

const fileOf = (name) => `${STATE}/${name}.json`;
const logOf = (name) => `${STATE}/${name}.log`;

/** The pid and environment of a node; null if `up` has not configured it since `down`. */
function savedState(name) {
  return fs.existsSync(fileOf(name)) ? JSON.parse(fs.readFileSync(fileOf(name), 'utf8')) : null;
}

function saveState(name, { pid, env }) {
  fs.writeFileSync(fileOf(name), JSON.stringify({ pid, env }), { mode: 0o600 });
}

/** The pid of a node, or null if it is not running. */
function pidOf(name) {
  const pid = savedState(name)?.pid ?? null;
  try {
    process.kill(pid, 0);
    // The pid may have been reused after a reboot, or may belong to a zombie. An editor may have
    // this checkout's sources in its arguments too, so the path of a source would not be enough.
    return readCommandLine(pid).includes(LOG_LIMIT) ? pid : null;
  } catch {
    return null;
  }
}

function readCommandLine(pid) {
  if (fs.existsSync('/proc/self')) return fs.readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  return execFileSync('ps', ['-ww', '-o', 'command=', '-p', String(pid)], { encoding: 'utf8' });
}

/** The port that a node was started with, or else the port that it would get. */
function portOf(name) {
  const override = settings[`${name.toUpperCase()}_PORT`];
  const base = Number(settings.PORT_BASE || 8080);
  const defaultPort = base + (name === 'streams' ? 10 : NAMES.indexOf(name));
  return Number(savedState(name)?.env.PORT ?? (override || defaultPort));
}

/** Whether the nodes use HTTPS. `TLS_DIR` is the directory with tls.crt, tls.key and ca.crt. */
const isTls = () => Boolean((savedState(NAMES[0])?.env ?? settings).TLS_DIR);
const urlOf = (name) =>
  `http${isTls() && name !== 'streams' ? 's' : ''}://127.0.0.1:${portOf(name)}`;

/**
 * The members' data directory. Its name includes the ports, because members on other ports form a
 * different cluster, which would reject these logs.
 */
function memberDataDir() {
  const folder = `${STATE}/data/${VOTERS.map(portOf).join('-')}`;
  // Earlier versions used a single directory. Reuse it if its member list matches.
  const old = `${STATE}/data/${VOTERS[0]}/members`;
  if (fs.existsSync(folder) || !fs.existsSync(old)) return folder;
  const members = VOTERS.map((name) => `${name}=http://127.0.0.1:${portOf(name)}`).join(',');
  return fs.readFileSync(old, 'utf8').trim() === members ? `${STATE}/data` : folder;
}

/** The environment of a node. */
function settingsOf(name) {
  const env = { ...settings };
  for (const [variable, value] of Object.entries(DEFAULTS)) env[variable] ||= value;
  const list = VOTERS.filter((id) => id !== 'master').map((id) => `${id}=${urlOf(id)}`);
  if (isFailover) {
    delete env.SECONDARIES;
    env.MEMBERS = list.join(',');
    env.DATA_DIR ||= memberDataDir();
  } else {
    env.SECONDARIES = list.join(',');
    env.MASTER_URL ||= urlOf('master');
  }
  if (READERS.includes(name)) {
    delete env.SECONDARIES;
    env.JOIN = urlOf(VOTERS[0]);
  }
  // S1_FAULT_DELAY_MS becomes FAULT_DELAY_MS on s1, and so on. Only FAULT_INJECTION is shared.
  for (const variable of Object.keys(settings)) {
    const [, fault] = /^(?:[A-Z0-9]+_)?(FAULT_(?!INJECTION$)\w+)$/.exec(variable) ?? [];
    if (fault) env[fault] = settings[`${name.toUpperCase()}_${fault}`] ?? '';
  }
  if (env.DATA_DIR) env.DATA_DIR += `/${name}`;
  if (env.TOKENS_DIR) env.TOKENS_FILE ||= `${env.TOKENS_DIR}/tokens.json`;
  if (env.TLS_DIR) {
    env.TLS_CERT_FILE = `${env.TLS_DIR}/tls.crt`;
    env.TLS_KEY_FILE = `${env.TLS_DIR}/tls.key`;
    env.NODE_EXTRA_CA_CERTS = `${env.TLS_DIR}/ca.crt`;
  }
  return { ...env, NODE_ID: name, HOST: '127.0.0.1', PORT: String(portOf(name)) };
}

// --- starting --------------------------------------------------------------------------------------

/** The nodes that this command has started. They are killed if it fails. */
const started = [];

/** Starts a node in the background. Its process outlives this one. */
function launch(name) {
  fs.mkdirSync(STATE, { recursive: true });
  fs.mkdirSync(COMPILE_CACHE, { recursive: true, mode: 0o700 });
  const env = savedState(name)?.env ?? settingsOf(name);
  const log = fs.openSync(logOf(name), 'a', 0o600);
  const program =
    name === 'streams'
      ? [`${ROOT}src/cli.ts`, 'streams', '--port', env.PORT, '--nodes', VOTERS.map(urlOf).join()]
      : [`${ROOT}src/${name.startsWith('s') ? 'secondary' : 'master'}.ts`];
  const child = spawn(process.execPath, ['--import', LOG_LIMIT, ...program], {
    env: { ...env, NODE_COMPILE_CACHE: COMPILE_CACHE },
    detached: true,
    stdio: ['ignore', log, log],
  });
  child.unref();
  saveState(name, { pid: child.pid, env });
  const node = { name, child, logStart: fs.fstatSync(log).size };
  fs.closeSync(log);
  started.push(node);
  return node;
}

/** Saves a node's settings for a later `start`, and creates its log file for `make logs`. */
function configure(name) {
  fs.mkdirSync(STATE, { recursive: true });
  saveState(name, { pid: null, env: settingsOf(name) });
  fs.appendFileSync(logOf(name), '', { mode: 0o600 });
}

/** A node's log output since this start. */
function outputOf({ name, logStart }) {
  return fs.readFileSync(logOf(name)).subarray(logStart).toString();
}

/** Fails if a node that this command started has exited. */
function requireAlive() {
  for (const node of started) {
    const { exitCode, signalCode } = node.child;
    if (exitCode === null && signalCode === null) continue;
    fail(`${node.name} exited with ${exitCode ?? signalCode}. Its log:\n${outputOf(node)}`);
  }
}

/**
 * Waits until all started nodes are listening. Checks their logs rather than their ports, where
 * another process could respond.
 */
async function untilListening() {
  const deadline = performance.now() + LISTEN_TIMEOUT_MS;
  while (!started.every((node) => /\blistening\b/.test(outputOf(node)))) {
    requireAlive();
    if (performance.now() > deadline)
      fail(`some nodes are still not listening after ${LISTEN_TIMEOUT_MS} ms`);
    await sleep(20);
  }
}

/** Prints the error, kills the nodes that this command started, and exits. */
function fail(problem) {
  console.error(problem);
  for (const { name, child } of started) {
    child.kill('SIGKILL');
    saveState(name, { ...savedState(name), pid: null });
  }
  if (started.length > 0) console.error('Stopped the nodes that were just started.');
  process.exit(1);
}

async function requireFreePorts(names) {
  const problem = await describePortConflicts(names.map(portOf));
  if (problem !== null) fail(problem);
}

function saveAuthorization(file, token) {
  if (token) fs.writeFileSync(file, `authorization: Bearer ${token}\n`, { mode: 0o600 });
}

/** Runs `ready.mjs`, which waits until the cluster accepts appends and prints its addresses. */
async function untilReady() {
  const { API_TOKEN: token } = savedState(NAMES[0]).env;
  const gateway = savedState('streams')?.env;
  const streamsToken = gateway?.STREAMS_TOKEN || gateway?.API_TOKEN || '';
  saveAuthorization(AUTHORIZATION, token);
  saveAuthorization(STREAMS_AUTHORIZATION, streamsToken);
  const nodes = [...VOTERS, ...STREAMS]
    .filter((name) => !OMITTED.includes(name))
    .map((name) => `${name}=${portOf(name)}=${urlOf(name)}`);
  const readers = READERS.map((name) => `${name}=${portOf(name)}`);
  const args = [join(import.meta.dirname, 'ready.mjs'), ...nodes, ...readers];
  const ready = spawn(process.execPath, args, {
    env: { ...savedState(NAMES[0]).env, STREAMS_TOKEN: streamsToken, WITHOUT: OMITTED.join(' ') },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  while (ready.exitCode === null) {
    requireAlive();
    await sleep(20);
  }
  if (ready.exitCode !== 0) fail(`The logs are in ${STATE}/.`);
}

// --- commands --------------------------------------------------------------------------------------

async function up() {
  const missing = NAMES.filter((name) => pidOf(name) === null);
  const isNew = missing.length === NAMES.length;
  await requireFreePorts(missing);
  if (isNew) rotateLogs();
  // Start a fixed master last, because it contacts its secondaries immediately.
  for (const name of missing) {
    if (OMITTED.includes(name)) configure(name);
    else if (name !== 'master') launch(name);
  }
  if (missing.includes('master')) launch('master');
  await untilListening();
  await untilReady();
  const ignored = ignoredSettings();
  if (ignored.length === 0) return;
  console.log(
    `\nNot applied: ${ignored.join(', ')}. Nodes keep the settings of their first start.`,
  );
  console.log('To apply them, run `make down`, and repeat this command. A log in memory is lost.');
}

/** The variables that are set now, but to another value than the nodes have. */
function ignoredSettings() {
  // Compose lists every variable that a cluster accepts.
  const composeFile = `docker-compose${isFailover ? '.failover' : ''}.yml`;
  const known = new Set(fs.readFileSync(composeFile, 'utf8').match(COMPOSE_VARIABLE));
  // These add nodes, which the other nodes need not know.
  for (const variable of ['READERS', 'STREAMS']) known.delete(variable);
  const differsOn = (name, variable) => {
    if (variable.startsWith('STREAMS_') && name !== 'streams') return false;
    return (savedState(name).env[variable] ?? '') !== (settingsOf(name)[variable] ?? '');
  };
  return [...known].filter(
    (variable) => settings[variable] && NAMES.some((name) => differsOn(name, variable)),
  );
}

/** Renames the previous cluster's log files to *.log.old. */
function rotateLogs() {
  const old = NAMES.map(logOf).filter((file) => fs.existsSync(file));
  for (const file of old) fs.renameSync(file, `${file}.old`);
  const hint = old.length === 0 ? '' : ' (previous logs: *.log.old)';
  console.log(`The nodes run as local processes and log to ${STATE}/*.log${hint}.`);
}

async function start(name) {
  const pid = pidOf(name);
  if (pid !== null) {
    console.log(`${name} is already running: ${urlOf(name)}, pid ${pid}`);
    return;
  }
  await requireFreePorts([name]);
  launch(name);
  await untilListening();
  console.log(`started ${name}`);
}

async function stop(name) {
  const pid = pidOf(name);
  if (pid === null) {
    console.log(`${name} is not running`);
    return;
  }
  process.kill(pid, 'SIGTERM');
  const deadline = performance.now() + STOP_TIMEOUT_MS;
  while (pidOf(name) !== null) {
    if (performance.now() > deadline) fail(`${name}, pid ${pid}, did not stop in time`);
    await sleep(20);
  }
  saveState(name, { ...savedState(name), pid: null });
  console.log(`stopped ${name}`);
}

async function down() {
  for (const name of NAMES) {
    if (pidOf(name) !== null) await stop(name);
    fs.rmSync(fileOf(name), { force: true });
  }
  for (const file of [AUTHORIZATION, STREAMS_AUTHORIZATION]) fs.rmSync(file, { force: true });
}

function ps() {
  for (const name of NAMES) {
    const pid = pidOf(name);
    console.log(`${name}  ${pid === null ? 'not running' : `pid ${pid}  ${urlOf(name)}`}`);
  }
}

const COMMANDS = { up, down, start, stop, ps, runs, directory };

/** Prints the data directory of the first node; nothing if its log is in memory. */
function directory() {
  process.stdout.write(savedState(NAMES[0]).env.DATA_DIR ?? '');
}

/** Sets exit code 1 if no node is running. */
function runs() {
  process.exitCode = NAMES.some((name) => pidOf(name) !== null) ? 0 : 1;
}

process.once('SIGINT', () => fail('interrupted'));
await COMMANDS[command](nodeName);
