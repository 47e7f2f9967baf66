/**
 * An elected master applies its retention only while a majority of the members has the same limits.
 * Otherwise a failover to one misconfigured member would delete messages on all nodes.
 *
 * The master sends its limits in every heartbeat, and a member responds with those that differ. A
 * response counts only for its incarnation, and only while the member is available, because it may
 * have restarted with other limits.
 */
import { majorityOf } from './quorum.ts';
import type { LogEvent } from './rejection.ts';
import { hasLimits, type RetentionLimits } from './retention.ts';
import type { HeartbeatResponse, NodeSettings } from './rpc.ts';

const ADVICE =
  'retention deletes nothing, and the log grows, until a majority of the members has the same RETAIN_BYTES, RETAIN_MESSAGES and RETAIN_MS as the master; replicated-log health names the values';

/** The part of `Peer` that the agreement needs. */
interface AgreeingPeer {
  readonly id: string;
  readonly isAvailable: boolean;
  readonly progress: { readonly hasSameRetention: boolean | null };
}

/** Whether the master may apply these limits only with a majority. A fixed master has no failover. */
export function needsAgreement(
  limits: RetentionLimits,
  voters: { readonly isFixed: boolean },
): boolean {
  return !voters.isFixed && hasLimits(limits);
}

/** The limits as the `settings` of a heartbeat. */
export function listRetentionSettings({ ms, bytes, messages }: RetentionLimits): NodeSettings {
  return { RETAIN_MS: String(ms), RETAIN_BYTES: String(bytes), RETAIN_MESSAGES: String(messages) };
}

/** @param response the response to a heartbeat with `listRetentionSettings` */
export function hasSameRetention({ differentSettings = {} }: HeartbeatResponse): boolean {
  return !Object.keys(differentSettings).some((name) => name.startsWith('RETAIN_'));
}

export class RetentionAgreement {
  readonly #cluster: { readonly members: readonly AgreeingPeer[] };
  readonly #logEvent: (event: LogEvent) => void;
  #hasWarned = false;

  /** @param cluster has the other members, without the read replicas */
  constructor(
    cluster: { readonly members: readonly AgreeingPeer[] },
    logEvent: (event: LogEvent) => void,
  ) {
    this.#cluster = cluster;
    this.#logEvent = logEvent;
  }

  /** Whether the master may apply its limits now. */
  get isReached(): boolean {
    const { members } = this.#cluster;
    let agreeing = 1;
    for (const { isAvailable, progress } of members)
      if (isAvailable && progress.hasSameRetention) agreeing += 1;
    return agreeing >= majorityOf(1 + members.length);
  }

  /** Whether there is no majority, and a member has other limits. False if responses are only missing. */
  get isSuspended(): boolean {
    return !this.isReached && this.#listDiffering().length > 0;
  }

  /** Logs when a suspension begins, and when it ends. */
  logChange(): void {
    if (this.#hasWarned && this.isReached) {
      this.#hasWarned = false;
      this.#logEvent({ level: 'info', event: 'retention-resumed', fields: {} });
    } else if (!this.#hasWarned && this.isSuspended) {
      this.#hasWarned = true;
      const fields = { differing: this.#listDiffering(), advice: ADVICE };
      this.#logEvent({ level: 'warn', event: 'retention-suspended', fields });
    }
  }

  #listDiffering(): string[] {
    return this.#cluster.members
      .filter(({ progress }) => progress.hasSameRetention === false)
      .map(({ id }) => id);
  }
}
