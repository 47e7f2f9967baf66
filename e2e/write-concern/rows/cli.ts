/** The CLI. Exit code 0 reports success, and 75 a pending append. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../../harness/support/command.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { programOf } from '../../../harness/support/runtime.ts';
import { type Cell, interruptBy, keepWaiting, limitBy, type Report, type Row } from '../table.ts';
import { forwardSignals, runJob, SIGNAL_COLUMNS, type Worker } from './support.ts';

const EXIT_PENDING = 75;

/** Waits for the file `$0`, so that the partition begins after the delivery, and then appends the result. */
const HANDLER_SCRIPT = `echo ready
until [ -e "$0" ]; do kill -0 $PPID && sleep 0.2 || exit; done
exec "$@" --key "$REPLICATED_LOG_IDEMPOTENCY_KEY"`;

export const CLI_ROWS: readonly Row[] = [
  {
    name: 'CLI append of an argument',
    columns: [...limitBy('--wait'), ...SIGNAL_COLUMNS],
    run: (cell) => cell.write(() => append(cell, [cell.text], '')),
  },
  {
    name: 'CLI append of stdin',
    columns: [...limitBy('--wait'), ...SIGNAL_COLUMNS],
    count: 3,
    run: (cell) => cell.write(() => append(cell, [], `${cell.texts.join('\n')}\n`)),
  },
  {
    name: 'result of CLI consume',
    columns: keepWaiting(interruptBy('SIGTERM')),
    run: (cell) => runJob(cell, () => startWorker(cell)),
  },
];

function startWorker(cell: Cell): Worker {
  const { t, nodes, id, text } = cell;
  const turnFile = join(newDirectory(t), 'turn');
  // The limit ends the handlers that a failed test leaves behind.
  const result = [...programOf('cli').command, 'append', text, '--w', 'majority', '--wait', '2m'];
  const handler = ['sh', '-c', HANDLER_SCRIPT, turnFile, ...result];
  const args = ['consume', id, '--tags', id, '--ack-timeout', '1h', '--', ...handler];
  const run = forwardSignals(cell, runCommand(t, nodes, args));
  run.child.stdout?.once('data', () => cell.waitForTurn().then(() => writeFileSync(turnFile, '')));
  return { ended: run.succeeded(), stop: () => run.child.kill('SIGTERM') };
}

async function append(cell: Cell, operands: readonly string[], input: string): Promise<Report> {
  const waitMs = cell.limitMs('--wait');
  const wait = waitMs === undefined ? [] : ['--wait', `${waitMs / 1000}`];
  const args = ['append', '--w', 'majority', ...wait, ...operands];
  const run = forwardSignals(cell, runCommand(cell.t, cell.nodes, args, input));
  if ((await run.ended).code === EXIT_PENDING) return 'pending';
  await run.succeeded();
  return 'success';
}
