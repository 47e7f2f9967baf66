/** Handles stop and reload signals, with and without a terminal. */
import { isatty } from 'node:tty';

/**
 * Signals within this time of a Ctrl-C count as the same key press: `pnpm`, `tsx` and others
 * forward a signal that the terminal has already sent to their child. A real second press takes
 * longer.
 */
export const CTRL_C_DEBOUNCE_MS = 500;
/** How long a closing terminal may outlive its SIGHUP: some shells send the signal first. */
const TERMINAL_CLOSE_MS = 1000;

export interface SignalHandlers {
  /** Called on the first SIGINT or SIGTERM, or when this process's terminal closes. */
  stop(signal: NodeJS.Signals): void;
  /** Called on a further SIGINT or SIGTERM. */
  forceExit(): void;
  /** Called on SIGHUP, the conventional request to reload files. */
  reload?(): void;
}

export function handleSignals({ stop, forceExit: endNow, reload: renew }: SignalHandlers): void {
  let debounceUntil: number | null = null;
  const onStopSignal = (signal: NodeJS.Signals) => {
    const now = performance.now();
    if (debounceUntil === null) {
      // SIGTERM does not come from a key press, so a second one is deliberate.
      debounceUntil = signal === 'SIGTERM' ? now : now + CTRL_C_DEBOUNCE_MS;
      stop(signal);
    } else if (signal !== 'SIGHUP' && now >= debounceUntil) endNow();
  };
  const terminals = openTerminals();
  const stopIfClosed = () => {
    if (terminals.some((fd) => !isatty(fd))) onStopSignal('SIGHUP');
  };
  process.on('SIGINT', onStopSignal);
  process.on('SIGTERM', onStopSignal);
  process.on('SIGHUP', () => {
    renew?.();
    stopIfClosed();
    setTimeout(stopIfClosed, TERMINAL_CLOSE_MS);
  });
}

/**
 * Lets a process started with `nohup` survive its terminal: Node resets the ignored SIGHUP to its
 * default action.
 */
export function supportNohup(): void {
  if (openTerminals().length === 0) process.on('SIGHUP', () => {});
}

/** Those of stdin, stdout and stderr that are terminals. */
export function openTerminals(): number[] {
  return [0, 1, 2].filter((fd) => isatty(fd));
}
