/** `replicated-log trim`: deletes the oldest messages on all nodes. */
import type { ReplicatedLogClient } from '../../../client.ts';
import { describeHold } from '../../client/admin/trim.ts';
import { createClient, NODES, TOKEN_NOTE } from '../cluster.ts';
import type { Command } from '../command.ts';
import { EXIT, note, UsageError } from '../errors.ts';
import { printResult } from '../output.ts';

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
    ...NODES,
  },
  notes: `A trim cannot be undone. It deletes only committed messages, and seqs do not change. With --json: {"start":5001}.\n${TOKEN_NOTE}`,

  async run(call) {
    call.requireAtMostOne('before', 'until');
    const before = call.positiveInt('before');
    const until = call.time('until');
    const client = createClient(call);
    let start: number;
    if (before !== undefined) start = await client.trim(before, { onHeld });
    else if (until !== undefined) start = await trimUntil(client, until);
    else throw new UsageError('trim needs --before SEQ or --until TIME');
    await printResult(call, { start }, `the log begins at seq ${start}`);
    return EXIT.done;
  },
};

/** Resolves with the new start of the log. */
async function trimUntil(client: ReplicatedLogClient, until: Date): Promise<number> {
  const { logId } = await client.read({ last: 0 });
  let before = 1;
  for await (const { seq } of client.readAll({ until, last: 1 })) before = seq + 1;
  return client.trim(before, { logId, onHeld });
}

function onHeld(consumers: readonly string[]): void {
  note(`the trim ${describeHold(consumers)}`);
}
