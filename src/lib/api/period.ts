/** How long a request that is passed on waits for the answer of one master, or for another master. */
import type { MasterFacts } from '../core/node-ports.ts';
import { LAST_ANSWERS_MS, TIMER_MS_MAX } from '../http/limits.ts';
import type { NodePort } from './ports.ts';

/** The reason of an abort, made once: each would take a trace of the stack. */
export const OVER = new Error('the attempt is over');

/** Ends after `ms`, when another master is known, or soon after this node was told to stop, so that who waits is still answered. */
export class Period {
  #timer: NodeJS.Timeout;
  readonly #cancel: () => void;
  /** Whether its time was up. */
  isLost = false;

  constructor(port: NodePort, master: MasterFacts | null, ms: number, onEnd: () => void) {
    const onTimeout = () => {
      this.isLost = true;
      onEnd();
    };
    this.#timer = setTimeout(
      onTimeout,
      Math.min(ms, port.stopping.aborted ? LAST_ANSWERS_MS : TIMER_MS_MAX),
    );
    this.#cancel = port.whenMasterChanges(master, () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(onEnd, port.stopping.aborted ? Math.min(ms, LAST_ANSWERS_MS) : 0);
    });
  }

  /** Nobody waits for its end any more. */
  close(): void {
    clearTimeout(this.#timer);
    this.#cancel();
  }
}
