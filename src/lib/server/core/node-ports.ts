/** The configuration of a node, its effects, and what it reports about the master. */
import type { MembersConfig } from './election/membership.ts';
import type { Faults } from './faults.ts';
import type { MasterConfig, MasterEffects } from './master-ports.ts';
import type { Member } from './member-list.ts';

export const ROLES = ['master', 'secondary', 'candidate', 'reader'] as const;

export interface NodeConfig {
  readonly nodeId: string;
  readonly bootId: string;
  /** The faults to inject as a secondary. */
  readonly faults: Faults;
  /** The configuration to use as a master; null for a secondary that never becomes one. */
  readonly master: Omit<MasterConfig, 'writer' | 'handover' | 'handedOverBy'> | null;
  /** Generates a unique writer id for a campaign. */
  readonly newWriterId: () => string;
  /** Null if roles are fixed. */
  readonly election: MembersConfig | null;
}

/**
 * The I/O that a node requests from its environment. The outcome of a master's effect must be
 * delivered to the `master` object that requested it.
 */
export interface NodeEffects extends MasterEffects {
  /** Polls this member at `url`. Exactly one call of `probed` follows. */
  probe(member: string, url: string): void;
}

/**
 * The result of a member's request to an incarnation of the master at `url`. `problem` is null on
 * success.
 */
export interface MasterCallResult extends Member {
  readonly bootId: string;
  readonly problem: string | null;
}

/** The current master, as reported to clients and operators. */
export interface MasterInfo extends Member {
  readonly epoch: number;
}

export function isSameMaster(a: MasterInfo | null, b: MasterInfo | null): boolean {
  return a?.id === b?.id && a?.epoch === b?.epoch;
}
