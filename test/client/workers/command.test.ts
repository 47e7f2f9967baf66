/** Runs the shared scenarios with `replicated-log consume` and a shell script. */
import { runCommand } from '../../support/command.ts';
import type { WorkerSettings } from './adapter.ts';
import { JOBS } from './fixture.ts';
import { runScenarios } from './runner.ts';

/** `$0` is the notes file. A script that hangs ends with its worker, which the test kills. */
const SCRIPT = `echo $REPLICATED_LOG_SEQ >>"$0"
case $(cat) in
  fail*) exit 3 ;;
  crash) kill -KILL $PPID ;;
  suspend) kill -STOP $PPID ;;
  exit) exit 127 ;;
  hang) trap '' TERM; while kill -0 $PPID 2>/dev/null; do sleep 0.1; done ;;
esac`;

function formatFlags(settings: WorkerSettings): string[] {
  const { tags, ackTimeoutMs, maxAttempts, holdRetention, handlerTimeoutMs } = settings;
  const values = {
    tags: tags?.join(),
    'ack-timeout': ackTimeoutMs && ackTimeoutMs / 1000,
    'max-attempts': maxAttempts,
    'handler-timeout': handlerTimeoutMs && handlerTimeoutMs / 1000,
  };
  const flags = Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name}=${value}`,
  );
  if (holdRetention !== undefined)
    flags.push(holdRetention ? '--hold-retention' : '--no-hold-retention');
  return flags;
}

runScenarios({
  kind: 'command',
  start: (t, url, settings, notes) =>
    runCommand(
      t,
      [{ url }],
      ['consume', JOBS, ...formatFlags(settings), '--', 'sh', '-c', SCRIPT, notes],
    ),
});
