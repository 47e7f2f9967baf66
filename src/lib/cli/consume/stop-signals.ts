/** The signals that stop a worker: the first gracefully, and a later one at once. */
import { CTRL_C_DEBOUNCE_MS, openTerminals } from '../../server/runtime/process/signals.ts';

interface Handlers {
  /** Called for the first signal, and for its copies. */
  stop(signal: NodeJS.Signals): void;
  /** Called when a further signal would count as the second. */
  onInterruptible(): void;
  /** Called for the second signal, which then ends this process. */
  interrupt(signal: NodeJS.Signals): void;
}

/**
 * Signals that arrive together count once: `npm run` forwards a signal that the terminal or systemd has already sent to its
 * child. Without a terminal SIGHUP is no stop signal, because Node cannot see whether `nohup` has started it.
 */
export function handleStopSignals({ stop, onInterruptible, interrupt }: Handlers): void {
  let isInterruptible = false;
  let isStopping = false;
  const endDebounce = () => {
    isInterruptible = true;
    onInterruptible();
  };
  const onSignal = (signal: NodeJS.Signals) => {
    if (isInterruptible) {
      interrupt(signal);
      process.removeAllListeners(signal);
      process.kill(process.pid, signal);
      return;
    }
    // After a stall, timers run before the signals that arrived meanwhile.
    if (!isStopping) setTimeout(() => setImmediate(endDebounce), CTRL_C_DEBOUNCE_MS);
    isStopping = true;
    stop(signal);
  };
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  if (openTerminals().length > 0) process.on('SIGHUP', onSignal);
}
