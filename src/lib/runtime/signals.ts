/** Handles stop and reload signals, with and without a terminal. */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';

/**
 * Signals within this time of a Ctrl-C count as the same key press: `pnpm`, `tsx` and others
 * forward a signal that the terminal has already sent to their child. A real second press takes
 * longer.
 */
const ONE_PRESS_MS = 500;
/** How long a closing terminal may outlive its SIGHUP: some shells send the signal first. */
const CLOSING_MS = 1000;

export interface SignalHandlers {
  /** Called on the first SIGINT or SIGTERM, or when this process's terminal closes. */
  stop(signal: NodeJS.Signals): void;
  /** Called on a further SIGINT or SIGTERM. */
  endNow(): void;
  /** Called on SIGHUP, the conventional request to reload files. */
  renew?(): void;
}

export function handleSignals({ stop, endNow, renew }: SignalHandlers): void {
  let sameUntil: number | null = null;
  const told = (signal: NodeJS.Signals) => {
    const now = performance.now();
    if (sameUntil === null) {
      // SIGTERM does not come from a key press, so a second one is deliberate.
      sameUntil = signal === 'SIGTERM' ? now : now + ONE_PRESS_MS;
      stop(signal);
    } else if (signal !== 'SIGHUP' && now >= sameUntil) endNow();
  };
  const terminals = openTerminals();
  const stopIfClosed = () => {
    if (terminals.some((fd) => !isatty(fd))) told('SIGHUP');
  };
  process.on('SIGINT', told);
  process.on('SIGTERM', told);
  process.on('SIGHUP', () => {
    renew?.();
    stopIfClosed();
    setTimeout(stopIfClosed, CLOSING_MS);
  });
  // Node 20 crashes on exit if it still has a descriptor for a closed terminal.
  process.on('exit', () => {
    for (const fd of terminals) if (!isatty(fd)) closeSync(fd);
  });
}

/**
 * Lets a process started with `nohup` survive its terminal: Node resets the ignored SIGHUP to its
 * default action.
 */
export function obeyNohup(): void {
  if (openTerminals().length === 0) process.on('SIGHUP', () => {});
}

function openTerminals(): number[] {
  return [0, 1, 2].filter((fd) => isatty(fd));
}
