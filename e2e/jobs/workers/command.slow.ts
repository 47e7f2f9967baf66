/** Runs the shared scenarios with `replicated-log consume` and a shell script. */
import { runCommand } from '../../../harness/support/command.ts';
import { programOf } from '../../../harness/support/runtime.ts';
import type { WorkerSettings } from './adapter.ts';
import { JOBS } from './fixture.ts';
import { describeScenarios } from './runner.ts';

/** `$0` is the notes file, and `$@` the command. A script that hangs ends with its worker, which the test kills. */
const SCRIPT = `echo $REPLICATED_LOG_SEQ >>"$0"
message=$(cat)
case $message in
  fail-permanently) echo permanent no such user >"$REPLICATED_LOG_OUTCOME" ;;
  snooze*) echo "$message"ms >"$REPLICATED_LOG_OUTCOME" ;;
  fail*) exit 3 ;;
  crash) kill -KILL $PPID ;;
  suspend) kill -STOP $PPID ;;
  late-result)
    until [ -e "$0.go" ]; do kill -0 $PPID || exit; sleep 0.05; done
    "$@" append --key "$REPLICATED_LOG_IDEMPOTENCY_KEY" --tags result done ;;
  exit) exit 127 ;;
  hang) trap '' TERM; while kill -0 $PPID 2>/dev/null; do sleep 0.1; done ;;
esac`;

function formatFlags(settings: WorkerSettings): string[] {
  const { tags, ackTimeoutMs, maxAttempts, holdRetention, handlerTimeoutMs } = settings;
  const formatMs = (ms?: number) => (ms === undefined ? undefined : `${ms}ms`);
  const values = {
    tags: tags?.join(),
    'order-by': settings.orderBy,
    'ack-timeout': ackTimeoutMs && ackTimeoutMs / 1000,
    'max-attempts': maxAttempts,
    delay: formatMs(settings.delayMs),
    'retry-delay': formatMs(settings.retryMs),
    'max-per-minute': settings.maxPerMinute,
    'max-per-key-per-minute': settings.maxPerKeyPerMinute,
    'handler-timeout': handlerTimeoutMs && handlerTimeoutMs / 1000,
  };
  const flags = Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name}=${value}`,
  );
  if (holdRetention !== undefined)
    flags.push(holdRetention ? '--hold-retention' : '--no-hold-retention');
  return flags;
}

describeScenarios('a command worker passes the shared scenarios', {
  kind: 'command',
  start: (t, url, settings, notes) =>
    runCommand(
      t,
      [{ url }],
      [
        'consume',
        JOBS,
        ...formatFlags(settings),
        '--',
        'sh',
        '-c',
        SCRIPT,
        notes,
        ...programOf('cli').command,
      ],
    ),
});
