/** `replicated-log tail`: prints the last messages and follows the log, across node failures. */
import type { LogReset } from '../../../client.ts';
import { printableJson } from '../../runtime/printable.ts';
import { clientOf, NODES, TOKEN_NOTE } from '../cluster.ts';
import type { Command } from '../command.ts';
import { EXIT, note } from '../failures.ts';
import { entryLine, LONG, Output } from '../output.ts';
import { endWithReader } from '../stdout-reader.ts';

/** How many existing messages are printed first, as in `tail -f`. */
const NEWEST = 10;

export const tail: Command = {
  name: 'tail',
  summary: 'print the newest messages, and all that come',
  operands: '',
  options: {
    from: { value: 'SEQ', help: 'begin at this position' },
    last: {
      value: 'N',
      short: 'n',
      help: `begin with so many of the newest messages; default ${NEWEST}`,
    },
    since: {
      value: 'TIME',
      help: "begin with this time: 1h (ago), 10:00, yesterday, '2026-12-24 18:00'",
    },
    'read-concern': {
      value: 'C',
      help: 'local (default): what a node shows; majority: what cannot be lost',
    },
    follow: { value: null, short: 'f', help: 'go on with all that come, as it always does' },
    ...LONG,
    ...NODES,
  },
  notes: `Goes on until Ctrl-C. Prints each message as it is, and a line end.
With --json: {"seq":1,"message":"Hello","time":"...","id":"..."}.
If messages that were printed are cut off the log, it says so and goes on where the log may differ;
with --json by a line {"reset":{"from":3,"reason":"cut","logId":"..."}}.
${TOKEN_NOTE}`,

  async run(call) {
    endWithReader();
    const readConcern = call.oneOf('read-concern', ['local', 'majority']);
    call.requireAtMostOne('from', 'last', 'since');
    const since = call.time('since');
    const from = call.position('from');
    const isPlaced = from !== undefined || since !== undefined;
    const last = isPlaced ? undefined : (call.count('last') ?? NEWEST);
    const client = clientOf(call);
    // Fails fast if no node responds at startup. After that, the tail retries without limit.
    await client.read({ last: 0 });
    const output = new Output();
    const onReset = (reset: LogReset) => {
      const { from, reason, logId } = reset;
      if (call.isJson) output.line(printableJson({ reset: { from, reason, logId } }));
      else if (reason === 'trimmed') note(`messages before seq ${from} are trimmed`);
      else note(`messages from seq ${from} on were replaced: ${WHY[reason]}`);
    };
    for await (const entry of client.tail({ from, last, since, readConcern, onReset })) {
      await output.line(entryLine(call, entry));
    }
    return EXIT.done;
  },
};

const WHY = { cut: 'they were cut off', 'other-log': 'this is another log' } as const;
