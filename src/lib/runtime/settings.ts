/**
 * All node settings: the type, range and default of each environment variable. `EnvParser.value`
 * parses variables from this table, and the configuration types, `--help` and the tables in the
 * docs are derived from it.
 */
import { KEEP_ALIVE_DEFAULT, MESSAGE_BYTES_CEILING, TIMER_MS_MAX } from '../http/limits.ts';
import { FAULT_DELAY_MS_MAX } from '../wire/faults.ts';
import { LOG_LEVELS } from './logger.ts';
import { flag, integer, oneOf, rate, type Setting, text } from './setting.ts';

/** The minimum length of `CLUSTER_TOKEN`. */
export const CLUSTER_TOKEN_LENGTH_MIN = 16;

/** The range of the missed-heartbeat thresholds. */
const MISSES: readonly [number, number] = [1, 1_000_000];
const MS: readonly [number, number] = [1, TIMER_MS_MAX];
const ANY: readonly [number, number] = [0, Number.MAX_SAFE_INTEGER];
/** How the default of a retention limit is documented. */
const EVERYTHING = '0 (everything)';

const NODE = {
  HOST: text('both', '127.0.0.1', { help: 'the address to bind (`0.0.0.0` in the image)' }),
  PORT: integer('both', null, [0, 65_535], {
    help: 'the port; 0 picks a free one; ports that `fetch` refuses are errors',
    fallbackIs: 'master 8080, secondary 8081',
  }),
  NODE_ID: text('both', null, {
    help: 'the name in receipts, health and logs; with `MEMBERS` one of its names',
    fallbackIs: '`master` / `secondary-<port>` / `<host>-<port>` with `JOIN`',
  }),
  SECONDARIES: text('master', null, {
    help: 'the secondaries, comma-separated, as `http://host:port` or `name=http://host:port`; `s{1..3}=http://s{1..3}:8081` stands for three',
  }),
  JOIN: text('all', null, {
    help: '`http://host:port` of any node: joins its cluster as a reader; ignored if `MEMBERS` names this node',
  }),
  ADVERTISE_URL: text('all', null, {
    help: 'with `JOIN`: where the master reaches this node',
    fallbackIs: 'the address that it calls from, with `PORT`',
  }),
  READER_GONE_MS: integer('master', 24 * 60 * 60 * 1000, MS, {
    help: 'after how long a dead reader is forgotten',
  }),
  MASTER_URL: text('secondary', null, {
    help: 'where browsers reach the master, which the page of this secondary then shows',
  }),
  KEEP_ALIVE_TIMEOUT_MS: integer('both', KEEP_ALIVE_DEFAULT, MS, {
    help: 'how long an idle connection stays open; set it longer than a load balancer in front does',
  }),
  LOG_LEVEL: oneOf('both', LOG_LEVELS, 'info', {
    help: '`debug` (every append, frame and ack), `info`, `warn` or `error`',
  }),
  LOG_FORMAT: oneOf('both', ['pretty', 'json'], null, {
    help: 'one line for each event, never with the text of a message',
    fallbackIs: '`pretty` on a terminal, else `json`',
  }),
  STARTED_BY: oneOf('both', ['make', 'compose', 'other'], 'other', {
    help: '`make` or `compose`: whose commands the page names to stop or start a node; `make up` and Compose set it',
  }),
};

const ELECTIONS = {
  MEMBERS: text('all', null, {
    help: 'the initial members, each as `name=http://host:port`; `NODE_ID` says which one this node is',
    fallbackIs: 'none (no election)',
  }),
  ELECTION_TIMEOUT_MS: integer('all', 3000, [30, 2 ** 30], {
    help: 'a node that hears no master for 1 to 1.5 times as long stands for election; a master that no majority answers for so long steps down',
  }),
};

const APPENDS = {
  DEFAULT_W: text('master', null, {
    help: 'the write concern of appends without `w`',
    fallbackIs: '`all`; `majority` with `MEMBERS`',
  }),
  QUORUM_APPEND: flag('master', true, {
    help: 'appends are refused while no majority of all nodes is available',
  }),
  MAX_MESSAGE_BYTES: integer('master', 1024 * 1024, [1, MESSAGE_BYTES_CEILING], {
    help: 'the most bytes of one message, in UTF-8',
  }),
  MAX_LOG_BYTES: integer('master', 0, ANY, {
    help: 'memory for the log: the JSON text of each message and 5 bytes, each key and 28 bytes (44 in all for a lower-case version 4 UUID); beyond it appends get 507',
    fallbackIs: '0 (no limit)',
  }),
  MAX_WAITING: integer('master', 10_000, [0, 1_000_000], {
    help: 'how many clients may wait at once; more get 503',
  }),
};

const RETENTION = {
  RETAIN_MESSAGES: integer('master', 0, ANY, {
    help: 'keeps at least so many of the newest messages',
    fallbackIs: EVERYTHING,
  }),
  RETAIN_BYTES: integer('master', 0, ANY, {
    help: 'keeps at least so many bytes of them: the JSON text of each and 5 bytes',
    fallbackIs: EVERYTHING,
  }),
  RETAIN_MS: integer('master', 0, ANY, {
    help: 'keeps messages for at least so long',
    fallbackIs: EVERYTHING,
  }),
};

const DISK = {
  DATA_DIR: text('both', null, {
    help: 'the directory in which the log survives the process',
    fallbackIs: 'none (memory only)',
  }),
  FSYNC: oneOf('both', ['always', 'never'], 'always', {
    help: '`always`: an acknowledged entry is on disk; `never`: the system decides when to sync',
  }),
};

const BETWEEN_NODES = {
  HEARTBEAT_INTERVAL_MS: integer('master', 1000, MS, {
    help: 'the time between two heartbeats to a secondary',
  }),
  HEARTBEAT_TIMEOUT_MS: integer('master', 1000, MS, {
    help: 'how long a heartbeat may take before it is a miss',
  }),
  SUSPECTED_AFTER_MISSES: integer('master', 1, MISSES, {
    help: 'misses in a row until a secondary is Suspected',
  }),
  UNHEALTHY_AFTER_MISSES: integer('master', 3, MISSES, {
    help: 'misses in a row until it is Unhealthy',
  }),
  REPLICATION_TIMEOUT_MS: integer('master', 10_000, MS, {
    help: 'how long a secondary may take nothing of a frame before its stream is opened anew',
  }),
  BACKOFF_BASE_MS: integer('master', 50, MS, {
    help: 'the longest random pause before the first retry (full jitter); each failure doubles it',
  }),
  BACKOFF_MAX_MS: integer('master', 5000, MS, { help: 'the longest pause before any retry' }),
  RECOVERY_TIMEOUT_MS: integer('master', 1000, MS, {
    help: 'how long a starting master waits for each secondary before it asks again',
  }),
};

const TOKENS = {
  CLUSTER_TOKEN: text('both', null, {
    help: `the secret between nodes; at least ${CLUSTER_TOKEN_LENGTH_MIN} characters`,
  }),
  API_TOKEN: text('both', null, {
    help: 'the bearer token of clients (not needed for `/`, `/openapi.json`, `/health`, `/livez`, `/readyz`)',
  }),
};

const TLS = {
  TLS_CERT_FILE: text('both', null, {
    help: 'the certificate and its chain, in PEM; the node then speaks https only',
    fallbackIs: 'none (plain http)',
  }),
  TLS_KEY_FILE: text('both', null, {
    help: 'its private key, in PEM, without a passphrase',
  }),
};

const FAULTS = {
  FAULT_INJECTION: flag('both', false, {
    help: 'a secondary obeys `/faults` and the next five variables; a master forwards `/secondaries/{id}/faults`',
  }),
  FAULT_DELAY_MS: integer('secondary', 0, [0, FAULT_DELAY_MS_MAX], {
    help: 'how long a frame waits before it is applied',
  }),
  FAULT_ERROR_RATE: rate('secondary', {
    help: 'the probability that a frame fails before it is applied',
  }),
  FAULT_ERROR_AFTER_APPLY_RATE: rate('secondary', {
    help: 'the probability that a frame is applied but its ack is lost',
  }),
  FAULT_REORDER: flag('secondary', false, {
    help: 'applies each frame after the next one, or alone after 8 s; `FAULT_DELAY_MS` is then the pause between the two',
  }),
  FAULT_SEED: integer('secondary', null, ANY, {
    help: 'makes the two rates repeatable',
    fallbackIs: 'random, logged',
  }),
};

/** The settings, grouped by their headings in `--help` and docs/configuration.md. */
export const SECTIONS: Readonly<Record<string, Readonly<Record<string, Setting<unknown>>>>> = {
  'The node': NODE,
  'A cluster that elects its master': ELECTIONS,
  Appends: APPENDS,
  'How much is kept': RETENTION,
  'The disk': DISK,
  'Between nodes': BETWEEN_NODES,
  Tokens: TOKENS,
  TLS,
  Faults: FAULTS,
};

export const SETTINGS = {
  ...NODE,
  ...ELECTIONS,
  ...APPENDS,
  ...RETENTION,
  ...DISK,
  ...BETWEEN_NODES,
  ...TOKENS,
  ...TLS,
  ...FAULTS,
};

export type SettingName = keyof typeof SETTINGS;
