/**
 * Shares the turns of the event loop among all consumer requests of a node. Together they do one turn's
 * work (`MeteredLog`), and they load blocks in the background.
 */
import type { ServerResponse } from 'node:http';
import { type Metered, MeteredLog, Paused } from '../../consumers/search/metered-log.ts';
import type { Log } from '../../core/log/log.ts';
import { requireOpen } from '../../http/inbound/closed.ts';
import { prefetch } from '../../replication/prefetch.ts';
import { RequestQueues } from './request-queues.ts';

/** Runs the steps of a request. */
export type Turns = Pick<ConsumerTurns, 'run'>;

export class ConsumerTurns {
  readonly #log: MeteredLog;
  /** The steps that wait for the next turn. A step that pauses again goes to the end. */
  readonly #queue = new Set<() => void>();
  readonly #reads = new RequestQueues();
  #isScheduled = false;

  constructor(log: Log) {
    this.#log = new MeteredLog(log);
  }

  /**
   * Calls `step` until it no longer pauses, at once if this turn has work left. Anything may change
   * between two calls.
   */
  run<Result>(step: (log: MeteredLog) => Result): Promise<Result> {
    const log = this.#log;
    return new Promise((resolve, reject) => {
      const attempt = (prefetched: number): void => {
        this.#scheduleTurn();
        if (log.isSpent) {
          this.#queue.add(() => attempt(prefetched));
          return;
        }
        log.prefetched = prefetched;
        try {
          resolve(step(log));
        } catch (error) {
          if (!(error instanceof Paused)) reject(error);
          else if (error.seq === null) attempt(prefetched);
          else loadAndAttempt(error.seq);
        }
      };
      const loadAndAttempt = (seq: number) =>
        prefetch(log.log, seq, seq, 0).then(() => attempt(seq), reject);
      attempt(0);
    });
  }

  /**
   * The turns of one read, whose steps stop when its client disconnects.
   * @param consumer if the read has a search of its own: the consumer whose other searching reads it waits for
   */
  forRead(res: ServerResponse, consumer?: string): Turns {
    const run = <Result>(step: Metered<Result>) =>
      this.run((log) => {
        requireOpen(res);
        return step(log);
      });
    if (consumer === undefined) return { run };
    return { run: (step) => this.#reads.run(consumer, res, () => run(step)) };
  }

  #scheduleTurn(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#log.beginTurn();
      for (const attempt of this.#queue) {
        if (this.#log.isSpent) return;
        this.#queue.delete(attempt);
        attempt();
      }
    });
  }
}
