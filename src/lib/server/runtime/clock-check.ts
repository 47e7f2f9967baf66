/**
 * Warns while the log's time is far ahead of the master's clock. Entry times never decrease, so after
 * a clock that was ahead, new entries get a time in the future, and every `delayMs` counts from it.
 */
import type { Node } from '../core/node.ts';
import type { Logger } from './logging/logger.ts';

/** As in the alert rules. Smaller differences are normal after a failover. */
const AHEAD_MS_MAX = 60_000;
const CHECK_INTERVAL_MS = 1000;
/** The warning is repeated after this many checks. */
const CHECKS_PER_WARNING = 600;
const ADVICE =
  "a master's clock was ahead, or this clock is behind: until it reaches logTime, consumers with a delayMs deliver no new message. Correct this clock if it is wrong; see docs/operate/runbooks.md#time-ahead";

/** How far the time of the newest entry is ahead of this machine's clock, in ms; 0 if it is not. */
export function measureTimeAhead({ log }: Pick<Node, 'log'>): number {
  return Math.max(0, log.newestTime - Date.now());
}

/** The time of the newest entry in RFC 3339, if this node is the master and that time is far ahead; otherwise null. */
export function findFutureLogTime(core: Node): string | null {
  if (core.activeMaster === null || measureTimeAhead(core) <= AHEAD_MS_MAX) return null;
  return new Date(core.log.newestTime).toISOString();
}

/** Checks the clock until `stopping` is aborted. */
export function keepCheckingClock(
  { core, stopping }: { readonly core: Node; readonly stopping: AbortSignal },
  logger: Logger,
): void {
  let checksAhead = 0;
  const check = () => {
    const logTime = findFutureLogTime(core);
    checksAhead = logTime === null ? 0 : checksAhead + 1;
    if (checksAhead % CHECKS_PER_WARNING !== 1) return;
    logger.warn('log-time-ahead', { aheadMs: measureTimeAhead(core), logTime, advice: ADVICE });
  };
  const timer = setInterval(check, CHECK_INTERVAL_MS).unref();
  stopping.addEventListener('abort', () => clearInterval(timer));
}
