/** Limits an attempt to forward a request, or the backoff before the next one. */

import { CancelScope } from '../../../sdk/client/cancel-scope.ts';
import type { MasterInfo } from '../../core/node-ports.ts';
import { TIMER_MS_MAX } from '../../http/limits.ts';
import { SHUTDOWN_FORWARD_GRACE_MS } from '../limits.ts';
import type { NodePort } from '../ports.ts';

export class AttemptTimeout {
  /** Ends with the outer scope, after `ms`, when the master changes, or shortly after this node begins to stop. */
  readonly scope: CancelScope;
  /** Whether the scope ended by timeout. */
  hasExpired = false;
  #timer: NodeJS.Timeout;
  readonly #unwatch: () => void;

  /** @param changeGraceMs how long the scope lasts after the master has changed */
  constructor(
    port: NodePort,
    outer: CancelScope,
    master: MasterInfo | null,
    ms: number,
    changeGraceMs = 0,
  ) {
    this.scope = new CancelScope([outer]);
    const expire = () => {
      this.hasExpired = true;
      this.close();
    };
    const limitMs = port.stopping.aborted ? SHUTDOWN_FORWARD_GRACE_MS : TIMER_MS_MAX;
    this.#timer = setTimeout(expire, Math.min(ms, limitMs));
    this.#unwatch = port.whenMasterChanges(master, () => {
      // During shutdown the master gets a grace period, so that this node's clients still get their
      // responses.
      const graceMs = Math.min(
        ms,
        port.stopping.aborted ? SHUTDOWN_FORWARD_GRACE_MS : changeGraceMs,
      );
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.close(), graceMs);
    });
  }

  /** Resolves when the scope ends. */
  async ended(): Promise<void> {
    await new Promise((resolve) => this.scope.onEnd(resolve));
    this.close();
  }

  /** Cancels the timeout. From now on only the outer scope ends this scope. */
  stop(): void {
    clearTimeout(this.#timer);
    this.#unwatch();
  }

  close(): void {
    this.stop();
    this.scope.close();
  }
}
