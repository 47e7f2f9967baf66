/**
 * Counts and logs the election outcomes of one incarnation, for metrics and status: campaigns,
 * step-downs, leadership transfers and time without a master.
 */
import type { LogEvent } from '../rejection.ts';

export class ElectionStats {
  /** This node's campaigns, by outcome. */
  readonly elections = { won: 0, lost: 0 };
  /** Leadership transfers away from this node, by outcome. */
  readonly handovers = { done: 0, failed: 0 };
  /**
   * Why this node last lost an election or stepped down, human-readable; null once it knows of a
   * master.
   */
  lastFailure: string | null = null;
  /** Whether different logs are a cause of `lastFailure`. */
  hasDifferentLogs = false;
  readonly #logEvent: (event: LogEvent) => void;
  #withoutMasterMs = 0;
  #sampledAt = 0;
  #hadMaster = true;

  constructor(logEvent: (event: LogEvent) => void) {
    this.#logEvent = logEvent;
  }

  clearFailure(): void {
    this.lastFailure = null;
    this.hasDifferentLogs = false;
  }

  recordElected(epoch: number): void {
    this.elections.won += 1;
    this.clearFailure();
    this.#logEvent({ level: 'info', event: 'elected', fields: { epoch } });
  }

  /** A node may campaign several times a second, so a repeated reason is logged at debug level. */
  recordLostElection(reason: string, epoch: number, hasDifferentLogs = false): void {
    const isRepeated = this.lastFailure !== null && haveSameWords(reason, this.lastFailure);
    const level = isRepeated ? 'debug' : 'warn';
    this.elections.lost += 1;
    this.lastFailure = reason;
    this.hasDifferentLogs = hasDifferentLogs;
    this.#logEvent({ level, event: 'not-elected', fields: { reason, epoch } });
  }

  recordStepDown(reason: string, epoch: number): void {
    this.lastFailure = reason;
    this.#logEvent({ level: 'warn', event: 'stepped-down', fields: { reason, epoch } });
  }

  /**
   * Total time without a master up to `now`, in ms. `hasMaster` is assumed to apply until the next
   * call.
   */
  withoutMasterMs(now: number, hasMaster: boolean): number {
    if (!this.#hadMaster) this.#withoutMasterMs += now - this.#sampledAt;
    this.#sampledAt = now;
    this.#hadMaster = hasMaster;
    return this.#withoutMasterMs;
  }
}

/** A reason lists the members in the order of their responses, which varies. */
function haveSameWords(a: string, b: string): boolean {
  const sortWords = (text: string) => text.split(/\W+/).sort().join();
  return sortWords(a) === sortWords(b);
}
