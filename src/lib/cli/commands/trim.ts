/** `replicated-log trim`: deletes the oldest messages on all nodes. */
import { ProblemError, type ReplicatedLogClient, TrimmedError } from '../../../client.ts';
import { describeHold } from '../../sdk/client/admin/trim.ts';
import { createClient, NODES, TOKEN_NOTE } from '../cluster.ts';
import type { Command } from '../command.ts';
import { EXIT, note, UsageError } from '../errors.ts';
import { formatUnfinished, LossNotice, PREVIEW_TIMEOUT_MS, YES } from '../loss-notice.ts';
import { formatCount, printResult } from '../output.ts';

export const trim: Command = {
  name: 'trim',
  summary: 'delete the oldest messages on all nodes',
  operands: '',
  options: {
    before: { value: 'SEQ', help: 'delete the messages with a lower seq' },
    until: {
      value: 'TIME',
      help: "delete the messages before this time: 30d (ago), '2026-12-24 18:00'",
    },
    'dry-run': {
      value: null,
      help: 'change nothing, and count the messages that would be deleted',
    },
    ...YES,
    ...NODES,
  },
  notes: `A trim cannot be undone, and is for a log that has only jobs: decisions and read models need every event. It deletes only committed messages, and seqs do not change. It prints to stderr how many unfinished messages each consumer loses; without a terminal, only losses and warnings. With --json: {"start":5001}.\n${TOKEN_NOTE}`,

  async run(call) {
    call.requireAtMostOne('before', 'until');
    const before = call.positiveInt('before');
    const until = call.time('until');
    const client = createClient(call);
    const target = until === undefined ? { before, logId: null } : await resolveTime(client, until);
    if (target.before === undefined)
      throw new UsageError('trim needs --before SEQ or --until TIME');
    const notice = new LossNotice(call, 'trim');
    if (until !== undefined) notice.addTime('until', until, 'deletes the whole log');
    const { before: seq, logId } = target;
    if (call.has('dry-run')) {
      const preview = await previewTrim(client, seq, notice);
      // The notice is the result of this dry run, unlike that of a reset.
      notice.print(true);
      const text = `a trim would delete ${formatCount(preview.deleted, 'message')}, and the log would begin at seq ${preview.start}`;
      await printResult(call, preview, text);
      return EXIT.done;
    }
    // The preview only adds to the output. If the nodes are down or reject the token, the trim deals with that.
    const signal = AbortSignal.timeout(PREVIEW_TIMEOUT_MS);
    await previewTrim(createClient(call, { signal }), seq, notice).then(
      ({ deleted, kept }) =>
        notice.add(
          `the trim deletes ${formatCount(deleted, 'message')}, and keeps ${kept.toLocaleString('en')}`,
        ),
      () => notice.add('the messages that the trim deletes could not all be counted'),
    );
    const start = await notice.apply(() => client.trim(seq, { logId, onHeld }));
    await printResult(call, { start }, `the log begins at seq ${start}`);
    return EXIT.done;
  },
};

/** Resolved before the countdown, so that a time in the future spares the messages that are appended meanwhile. */
async function resolveTime(client: ReplicatedLogClient, until: Date) {
  const { logId } = await client.read({ last: 0 });
  let before = 1;
  for await (const { seq } of client.readAll({ until, last: 1 })) before = seq + 1;
  return { before, logId };
}

/** Counts the messages before a seq, and adds the loss of each consumer to the notice. */
async function previewTrim(client: ReplicatedLogClient, before: number, notice: LossNotice) {
  const log = await client.read({ last: 0 });
  const start = Math.max(log.start, Math.min(before, log.length + 1));
  const consumers = [];
  for (const { name, holdRetention } of await client.consumers()) {
    const unfinished = await countUnfinished(client, name, before);
    if (holdRetention && unfinished)
      notice.add(
        `consumer ${name} holds retention, so the trim waits for its ${formatUnfinished(unfinished)}`,
      );
    else notice.addLoss(name, holdRetention ? 0 : unfinished);
    consumers.push({
      name,
      dropped: holdRetention ? 0 : unfinished,
      held: holdRetention ? unfinished : 0,
    });
  }
  return { start, deleted: start - log.start, kept: log.length + 1 - start, consumers };
}

/** A reset to the new start would drop the same messages. Null if the nodes cannot count them. */
async function countUnfinished(
  client: ReplicatedLogClient,
  name: string,
  from: number | 'end',
): Promise<number | null> {
  try {
    return (await client.previewConsumerReset(name, { from })).dropped;
  } catch (error) {
    if (error instanceof TrimmedError) return 0;
    if (!(error instanceof ProblemError)) throw error;
    const isBeyondEnd = error.problem === 'bad-request' && from !== 'end';
    return isBeyondEnd ? countUnfinished(client, name, 'end') : null;
  }
}

function onHeld(consumers: readonly string[]): void {
  note(`the trim ${describeHold(consumers)}`);
}
