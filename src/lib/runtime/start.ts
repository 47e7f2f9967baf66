/** A node from its environment, and the process that runs it: a master, a secondary, or a member that may be either. */
import { randomInt, randomUUID } from 'node:crypto';
import { ClusterPages } from '../api/cluster-pages.ts';
import { nodeRoutes } from '../api/routes.ts';
import type { Replica } from '../core/log/replica.ts';
import type { Member } from '../core/member-list.ts';
import { callDirectly } from '../http/direct-calls.ts';
import { isLoopback } from '../http/loopback.ts';
import { nameIn } from '../replication/peer-fetch.ts';
import { askMasterLength } from '../replication/read-index-client.ts';
import { codeOf } from '../storage/disk.ts';
import { NO_FAULTS, readMasterConfig, readSecondaryConfig } from './config.ts';
import { NodeDriver } from './driver.ts';
import { nodeHelp } from './help/variables.ts';
import { keepJoined } from './joining.ts';
import { endFailedStart, exitMisconfigured, type NodeRole, startNode } from './lifecycle.ts';
import type { Logger } from './logger.ts';
import { keepCallingMaster } from './master-calls.ts';
import { isMember, readMemberConfig } from './member-config.ts';
import { printableJson } from './printable.ts';
import { seededRandom } from './random.ts';
import { ConfigError } from './reader.ts';
import { provideThreads } from './threads.ts';

type Environment = NodeJS.ProcessEnv;
type Kind = 'master' | 'secondary';
type Config = ReturnType<typeof readConfig>;

/** How many election time-outs a request waits for a master, unless its client prefers another wait. */
const ELECTIONS_WAITED = 3;

/**
 * Starts the node that the environment describes; `kind` counts without `MEMBERS` only. The only argument is `--help`,
 * which prints the variables.
 */
export async function startFrom(
  kind: Kind,
  env: Environment,
  args: readonly string[] = [],
): Promise<void> {
  if (args.length > 0) await tellVariables(args);
  // A proxy would be sent the token of the cluster, and would hold back frames.
  callDirectly('*');
  try {
    const { config, begin } = describe(kind, env, process.stdout.isTTY);
    const named = config.core?.secondaries.filter(({ url }) => nameIn(url) !== null) ?? [];
    provideThreads(named.length, env);
    await startNode(config, begin);
  } catch (error) {
    if (error instanceof ConfigError) exitMisconfigured(...error.problems);
    endFailedStart(error);
  }
}

/** The node that the environment describes; throws a `ConfigError` with all that is wrong with it. */
export function describe(kind: Kind, env: Environment, isTerminal = false) {
  const config = readConfig(kind, env, isTerminal);
  return { config, begin: (logger: Logger, replica: Replica) => begin(config, logger, replica) };
}

/** The settings of any kind of node. Those that this kind does not have are null. */
function readConfig(kind: Kind, env: Environment, isTerminal: boolean) {
  const others = { core: null, election: null, join: null, masterUrl: null, faultSeed: null };
  if (isMember(env)) return { ...others, ...readMemberConfig(env, isTerminal) };
  if (kind === 'secondary') return { ...others, ...readSecondaryConfig(env, isTerminal) };
  return { ...others, faults: NO_FAULTS, ...readMasterConfig(env, isTerminal) };
}

/** Ends the process: with the help, or because what was given would not be obeyed. */
async function tellVariables([first]: readonly string[]): Promise<void> {
  if (first === '--help' || first === '-h') {
    const error = await new Promise<unknown>((resolve) => {
      process.stdout.on('error', resolve).write(`${nodeHelp()}\n`, resolve);
    });
    // Who has read enough closes the pipe.
    if (error && codeOf(error) !== 'EPIPE') endFailedStart(error);
    process.exit(0);
  }
  const rule = 'settings are environment variables, not arguments (--help lists them)';
  exitMisconfigured(`${rule}; got ${printableJson(first)}`);
}

function begin(config: Config, logger: Logger, replica: Replica): NodeRole {
  const { nodeId, clusterToken, election, join, faults } = config;
  const bootId = randomUUID();
  const faultSeed = config.faultSeed ?? randomInt(2 ** 32);
  const master = config.core && { ...config.core, newLogId: randomUUID() };
  const core = { nodeId, bootId, drawWriter, faults, master, election };
  const faultRandom = seededRandom(faultSeed);
  const driver = new NodeDriver({ core, clusterToken, faultRandom }, logger, replica);
  warnOfPlainTokens(logger, config);

  const pages = new ClusterPages(driver, config.masterUrl);
  const electionWaitMs = election && ELECTIONS_WAITED * election.timeoutMs;
  const options = {
    ...config,
    master: config.core && { ...config, heartbeat: config.core.heartbeat, electionWaitMs },
    masterLength: election && ((ms: number) => askMasterLength(driver, clusterToken, ms)),
  };
  const facts =
    master !== null && election === null
      ? { secondaries: master.secondaries.map(asListed) }
      : {
          bootId,
          join: join?.urls,
          members: election?.members.map(asListed),
          ...(config.faultInjection ? { faults, faultSeed } : {}),
        };
  const onListening = (port: number) => {
    driver.port = port;
    if (election === null) return;
    keepCallingMaster(driver, election);
    const url =
      join === null ? election.members.find(({ id }) => id === nodeId)?.url : join.advertised;
    const reader = {
      id: nodeId,
      bootId,
      secure: config.tls !== null,
      port,
      ...(url ? { url } : {}),
    };
    const urls = join?.urls ?? [];
    keepJoined(driver, { urls, reader, clusterToken, silenceMs: election.timeoutMs }, logger);
  };
  return { driver, routes: nodeRoutes(driver, options, pages), pages, facts, onListening };
}

/** A node as `SECONDARIES` and `MEMBERS` list it. */
function asListed({ id, url }: Member): string {
  return `${id}=${url}`;
}

/**
 * Draws the name of a candidacy. It begins with the time, so that of two with the same epoch the later one is the newer.
 * A prepare of a dead master that arrives late then does not fence the running one.
 */
function drawWriter(): string {
  return `${Date.now().toString(36)}-${randomUUID().slice(0, 8)}`;
}

/** Warns of tokens that this node sends where others can read them on the way. */
function warnOfPlainTokens(logger: Logger, config: Config): void {
  const { clusterToken, apiToken, faultInjection } = config;
  const peers = config.core?.secondaries ?? [];
  const isReadable = ({ protocol, hostname }: URL) => protocol === 'http:' && !isLoopback(hostname);
  const to = peers.filter(({ url }) => isReadable(new URL(url))).map(asListed);
  const tokens = [
    ...(clusterToken === null ? [] : ['CLUSTER_TOKEN']),
    // A master sends it when it passes faults on.
    ...(apiToken === null || !faultInjection ? [] : ['API_TOKEN']),
  ];
  if (to.length === 0 || tokens.length === 0) return;
  const advice = 'who reads the network reads the tokens: use https:// between machines';
  logger.warn('tokens-in-plain-http', { tokens, to, advice });
}
