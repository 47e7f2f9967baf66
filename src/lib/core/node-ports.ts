/** What a node is told, asks of its environment, and tells of the master. */
import type { MembersConfig } from './election/membership.ts';
import type { Faults } from './faults.ts';
import type { MasterConfig, MasterEffects } from './master-ports.ts';
import type { Member } from './member-list.ts';

export const ROLES = ['master', 'secondary', 'candidate', 'reader'] as const;

export interface NodeConfig {
  readonly nodeId: string;
  readonly bootId: string;
  /** The artificial faults of a secondary. */
  readonly faults: Faults;
  /** What it is configured with as a master; null for a secondary that never becomes one. */
  readonly master: Omit<MasterConfig, 'writer' | 'handover' | 'handedOverBy'> | null;
  /** Draws a name that no other candidacy has. */
  readonly drawWriter: () => string;
  /** Null: it has its role for good. */
  readonly election: MembersConfig | null;
}

/** What a node asks of its environment. What a master asks comes back to `master` as it is when it asks. */
export interface NodeEffects extends MasterEffects {
  /** Poll the member of this id at its address; one `probed` follows. */
  probe(member: string, url: string): void;
}

/** How a member has called a run of the master: it was reached at `url`, or `problem` says why not. */
export interface Called extends Member {
  readonly bootId: string;
  readonly problem: string | null;
}

/** What a member says of the master, for clients and people. */
export interface MasterFacts extends Member {
  readonly epoch: number;
}
