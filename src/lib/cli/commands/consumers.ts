/** `replicated-log consumers`: lists the consumers, or runs an action on one. */
import type { ConsumerInfo, ReplicatedLogClient, Retry } from '../../../client.ts';
import { isRetryable } from '../../sdk/client/errors.ts';
import { parseConsumerName } from '../../server/wire/consumer-requests.ts';
import { createClient, explainNoAnswer, NODES, THRESHOLDS, TOKEN_NOTE } from '../cluster.ts';
import type { Call, Command, Options } from '../command.ts';
import {
  type ActionCall,
  deleteConsumer,
  pause,
  replay,
  reset,
  resume,
  setFilter,
} from '../consumer-controls.ts';
import { discard, listDead, listPending, retry, showMessageStatus } from '../consumer-messages.ts';
import { formatDuration } from '../duration.ts';
import { EXIT, note, UsageError } from '../errors.ts';
import { YES } from '../loss-notice.ts';
import { printList } from '../output.ts';
import { describeRetentionRisk } from '../retention-risk.ts';
import { table } from '../table.ts';
import { formatFilter } from '../tags.ts';

const COLUMNS = [
  'name',
  'backlog',
  'in-flight',
  'dead',
  'skipped',
  'lag',
  'tags',
  'order-by',
] as const;
const DELAY_COLUMNS = ['delay', 'delayed', 'paused'] as const;
const USAGE =
  'expected consumers, or consumers followed by pending NAME, dead NAME, message NAME SEQ, retry NAME [SEQ...], discard NAME SEQ..., pause NAME, resume NAME, filter NAME, replay NAME, reset NAME or delete NAME';

const OPTIONS = {
  from: {
    value: 'SEQ',
    help: "begin at this seq. reset and replay also take 'start', and reset 'end'",
  },
  since: { value: 'TIME', help: "begin at this time: 2h (ago), yesterday, '2026-12-24 18:00'" },
  key: {
    value: 'KEY',
    isRepeatable: true,
    help: 'only the messages of this --order-by key, such as order:17',
  },
  'new-keys': {
    value: null,
    help: 'change the idempotency keys, so that results are appended again',
  },
  'dry-run': {
    value: null,
    help: 'change nothing, and count the messages that would be replayed, dropped or skipped',
  },
  tags: {
    value: 'TAGS',
    isRepeatable: true,
    help: 'only messages that have all of these tags, separated by commas; repeat the option for alternatives',
  },
  all: { value: null, help: 'deliver all messages, whatever their tags' },
  state: {
    value: 'STATE',
    help: 'only messages that are ready, in-flight, retrying, snoozed, dead or blocked',
  },
  limit: { value: 'N', help: 'list at most N messages' },
  delayed: { value: null, help: 'include retrying and snoozed messages' },
} satisfies Options;

interface Action {
  readonly run: (action: ActionCall) => Promise<void>;
  readonly options?: readonly (keyof typeof OPTIONS)[];
  readonly takesSeqs?: boolean;
  /** Whether an error reports that the master may have applied the change without confirming it. */
  readonly isControl?: boolean;
}

const TARGET = ['from', 'since', 'new-keys', 'dry-run'] as const;
const ACTIONS = new Map<string, Action>([
  ['reset', { run: reset, options: TARGET, isControl: true }],
  ['replay', { run: replay, options: [...TARGET, 'key'], isControl: true }],
  ['pending', { run: listPending, options: ['from', 'limit', 'tags', 'key', 'state'] }],
  ['dead', { run: listDead, options: ['from', 'limit', 'tags'] }],
  ['message', { run: showMessageStatus, takesSeqs: true }],
  ['retry', { run: retry, options: ['tags', 'delayed', 'key'], takesSeqs: true }],
  ['discard', { run: discard, options: ['tags', 'delayed', 'key'], takesSeqs: true }],
  ['filter', { run: setFilter, options: ['tags', 'all', 'dry-run'], isControl: true }],
  ['pause', { run: pause, isControl: true }],
  ['resume', { run: resume, isControl: true }],
  ['delete', { run: deleteConsumer }],
]);
const LABELLED_OPTIONS = Object.entries(OPTIONS).map(([name, option]) => [
  name,
  { ...option, help: `${listActions(name).join(', ')}: ${option.help}` },
]);

export const consumers: Command = {
  name: 'consumers',
  summary: 'list the consumers, handle pending messages, or pause, replay or change a consumer',
  operands: '[ACTION NAME [SEQ...]]',
  options: { ...Object.fromEntries(LABELLED_OPTIONS), ...YES, ...NODES },
  notes: `ACTION is pending, dead, message, retry, discard, pause, resume, filter, replay, reset or delete. Without one, the consumers are listed.
pending lists the messages that are ready, in flight, retrying, snoozed or dead. With --key, it adds those that wait behind that key.
message prints the state of the message at SEQ: one of those, blocked, waiting, or finished, which means that the consumer will not deliver it.
A dead letter is a message that has used up its attempts, or has failed permanently. dead lists them, retry delivers them again (all, unless SEQ, --tags or --key selects some), and discard acknowledges them without a delivery. With --key, discard removes all messages of that key in a paused consumer.
pause stops the deliveries until resume. Workers keep waiting, and their running commands finish.
filter replaces the consumer's --tags, and keeps its position. A filter that is corrected during a pause loses nothing.
replay delivers the messages from --from or --since on again, and keeps all unfinished messages: consumers replay NAME --since 2h
reset moves the consumer to --from or --since, and drops the unfinished messages before that.
${TOKEN_NOTE}`,

  async run(call) {
    const [verb, name, ...rest] = call.operands;
    const action = ACTIONS.get(verb ?? '');
    if (verb !== undefined && action === undefined) throw new UsageError(USAGE);
    // Otherwise `delete NAME --dry-run` would delete.
    for (const option of Object.keys(OPTIONS).filter((one) => call.has(one))) {
      const verbs = listActions(option);
      if (!verbs.includes(verb ?? ''))
        throw new UsageError(`--${option} applies only to consumers ${verbs.join(', ')}`);
    }
    const onRetry = ({ failingMs, pauseMs, error }: Retry) => {
      if (failingMs + pauseMs > THRESHOLDS.unreachableMs) throw error;
    };
    const client = createClient(call, { onRetry });
    const seqs = rest.map(Number);
    const invalidSeq = rest.find((seq) => !/^[1-9]\d{0,14}$/.test(seq));
    try {
      if (action === undefined) await list(call, client);
      else if (name === undefined) throw new UsageError(USAGE);
      else if (invalidSeq !== undefined)
        throw new UsageError(
          action.takesSeqs ? `SEQ must be a positive integer, not '${invalidSeq}'` : USAGE,
        );
      else if (seqs.length === 0 || action.takesSeqs)
        await action.run({ call, client, name: requireName(name), seqs });
      else if (action.options?.includes('from'))
        throw new UsageError(`${verb} takes its seq as an option: --from ${seqs[0]}`);
      else throw new UsageError(USAGE);
    } catch (cause) {
      const error = await explainNoAnswer(call, cause);
      const isChange = action?.isControl && !call.has('dry-run');
      if (isChange && isRetryable(error)) error.message += `; the ${verb} may have taken effect`;
      throw error;
    }
    return EXIT.done;
  },
};

/** Returns the name of a consumer, or throws a UsageError with the rule that it breaks. */
export function requireName(name: string): string {
  try {
    return parseConsumerName(name);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** The actions that take this option. */
function listActions(option: string): string[] {
  return [...ACTIONS]
    .filter(([, { options }]) => options?.some((one) => one === option))
    .map(([verb]) => verb);
}

async function list(call: Call, client: ReplicatedLogClient): Promise<void> {
  const all = await client.consumers();
  // Scripts select the columns by position, also from the end, so the newer ones appear only when they are used.
  const usesDelays = all.some(({ delayMs, delayed, paused }) => delayMs || delayed || paused);
  const fields = [...COLUMNS, ...(usesDelays ? DELAY_COLUMNS : [])];
  await printList(call, all, table(all.map(formatRow), fields));
  for (const info of call.isJson ? [] : all) {
    if (info.stopped !== undefined) note(`consumer ${info.name} has stopped: ${info.stopped}`);
    const risk = describeRetentionRisk(info);
    if (risk !== undefined) note(risk);
  }
}

function formatRow(info: ConsumerInfo) {
  const { tags, inFlight, lagMs, orderBy } = info;
  const filter = tags && formatFilter(tags);
  const lag = `${(lagMs / 1000).toFixed(1)}s`;
  const paused = info.paused ? 'yes' : 'no';
  const delay = info.delayMs ? formatDuration(info.delayMs) : null;
  return { ...info, tags: filter, 'in-flight': inFlight, lag, 'order-by': orderBy, delay, paused };
}
