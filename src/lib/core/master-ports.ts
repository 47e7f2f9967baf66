/** What a master is told, asks of its environment, and tells when it ends. */
import type { AppendLimits } from './appends.ts';
import type { Membership } from './election/membership.ts';
import type { MemberList } from './member-list.ts';
import type { RecoveryConfig, RecoveryEffects } from './recovery/recovery.ts';
import type { ClusterConfig } from './replication/cluster.ts';
import type { PeerEffects } from './replication/peer-ports.ts';
import type { RetentionLimits } from './retention.ts';

/** What a master says of its cluster. */
export const CLUSTER_STATUSES = ['ok', 'degraded', 'read-only', 'recovering'] as const;

export interface MasterConfig extends RecoveryConfig, ClusterConfig, AppendLimits {
  /** Whether appends need a quorum; a fixed master takes over without one otherwise. */
  readonly quorumAppend: boolean;
  /** After how long a reader that is away is forgotten, in ms; default a day. */
  readonly readerGoneMs?: number;
  /** How much of the log is kept; default everything. */
  readonly retention?: RetentionLimits;
}

/** What the core asks of its environment. */
export type MasterEffects = PeerEffects & RecoveryEffects;

/** The member that a candidate or a master is part of, in a cluster that elects its master. */
export interface ElectedMember {
  readonly membership: Membership;
  /** A master that no majority has answered for so long is the master no more, in ms. */
  readonly timeoutMs: number;
  /** Whether an operator lets it take over with those who answer, though messages may be lost. */
  readonly acceptsLoss: boolean;
  /** It is the master from now on. */
  tookOver(): void;
  /** An answer has told of this list of members. */
  met(list: MemberList): void;
  /** Its attempt failed, or it stopped being the master; it does nothing more. */
  over(reason: string): void;
}
