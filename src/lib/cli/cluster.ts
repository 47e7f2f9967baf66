/** How commands find and call the nodes of a cluster. */
import {
  type ClientOptions,
  NoAnswerError,
  ReplicatedLogClient,
  type Retry,
} from '../../client.ts';
import { Reader } from '../runtime/reader.ts';
import type { Answer } from './cluster-view.ts';
import type { Call, Options } from './command.ts';
import { note, UsageError } from './failures.ts';
import { ownName } from './own-name.ts';

const DEFAULT_NODES = ['8080', '8081', '8082'];
/** How long a node may take to tell its health, in ms. */
const ANSWER_MS = 1000;

/** The option of every command that calls nodes. */
export const NODES: Options = {
  nodes: {
    value: 'URL,...',
    help: `the nodes, by URL or by port of this machine; default: REPLICATED_LOG_NODES, or ${DEFAULT_NODES}`,
  },
};

/** What the help says of the token of clients. */
export const TOKEN_NOTE = 'API_TOKEN is sent to the nodes, if it is set.';

/** After how long a call says for whom it waits, and after how long without any answer there seems to be no cluster. */
export const PATIENCE = { waitMs: 2000, silenceMs: 5000 } as const;

/** An environment variable as nodes read theirs. */
export function variable(name: string): string | undefined {
  return new Reader(process.env).text(name) ?? undefined;
}

/** The nodes that the arguments or the environment name; null if neither does. */
function namedNodes(call: Call): readonly string[] | null {
  const text = call.text('nodes') || variable('REPLICATED_LOG_NODES') || '';
  const nodes = text.split(/[\s,"']+/).filter((node) => node !== '');
  return nodes.length > 0 ? nodes : null;
}

/** A client of the nodes that the arguments and the environment name; it says on stderr when it tries in vain. */
export function clientOf(call: Call, options: Partial<ClientOptions> = {}): ReplicatedLogClient {
  const nodes = options.nodes ?? namedNodes(call) ?? DEFAULT_NODES;
  const say = sayOnce();
  const onRetry = (retry: Retry) => {
    options.onRetry?.(retry);
    say(retry);
  };
  try {
    return new ReplicatedLogClient({ token: variable('API_TOKEN'), ...options, nodes, onRetry });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** What each node says of its health; null for one that does not answer. */
export function askAll(call: Call): Promise<Answer[]> {
  const client = clientOf(call, { timeoutMs: ANSWER_MS });
  return Promise.all(
    client.nodes.map(async (url) => {
      return { url, health: await client.health(url).catch(() => null) };
    }),
  );
}

/** Tells once for each series of failures whom a call tries, and why in vain. */
function sayOnce(): (retry: Retry) => void {
  let isTold = false;
  return (retry) => {
    const { nodes, error, failures, failingMs, pauseMs } = retry;
    if (failures === 1) isTold = false;
    const patienceMs = isSilence(retry) ? PATIENCE.silenceMs : PATIENCE.waitMs;
    if (isTold || failingMs + pauseMs < patienceMs) return;
    const { message } = error;
    const isNamed = nodes.some((url) => message.includes(url));
    note(`still trying${isNamed ? '' : ` ${nodes.join(', ')}`}: ${message}`);
    isTold = true;
  };
}

/** Whether an attempt failed because no node at all has answered. */
export function isSilence({ nodes, error }: Pick<Retry, 'nodes' | 'error'>): boolean {
  return error instanceof NoAnswerError && error.silent.length === nodes.length;
}

/** Says how to start a cluster, if the failure is that there is none where one is looked for by default. */
export function adviseDemo(call: Call, failure: unknown): void {
  const { silent = [] } = failure as Partial<NoAnswerError>;
  if (call.isJson || namedNodes(call) !== null || silent.length < DEFAULT_NODES.length) return;
  note(`to start a cluster: ${ownName()} demo`);
}
