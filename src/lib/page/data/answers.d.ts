/** What nodes answer to the page. */

export type SecondaryHealth = import('../../client/health.ts').SecondaryOfMaster;
export type MasterHealth = import('../../client/health.ts').MasterHealth;

/** A member of a cluster that elects its master. */
export interface Member {
  id: string;
  url: string;
}

/** What the `GET /health` of this node tells, in every role. */
export type Told = Omit<
  MasterHealth,
  'role' | 'master' | 'members' | 'quorum' | 'waiting' | 'secondaries' | 'readers'
> & {
  held?: number;
};

/** What only some nodes tell: a master, a reader, or a node of a cluster that elects its master. */
export interface Extras {
  role: 'master' | 'secondary' | 'candidate' | 'reader';
  /** The master as far as this node knows; null if it knows of none, or if none is elected. */
  master: (Member & { epoch: number }) | null;
  /** All members; empty if no master is elected. */
  members: Member[];
  quorum: MasterHealth['quorum'];
  waiting: number;
  secondaries: readonly SecondaryHealth[];
  /** They get the log as secondaries do, and count for nothing. */
  readers: readonly SecondaryHealth[];
}

/** The body of `GET /health`, as it comes. */
export type HealthBody = Told & Partial<Extras>;
/** The same with a value for everything. */
export type Health = Told & Extras;

/** The master's answer to an append, or about an entry. */
export interface Receipt {
  seq: number;
  epoch: number;
  acked: string[];
  pending: string[];
  count?: number;
  /** Whether its key was known, so that nothing was appended. */
  duplicate?: boolean;
}

export type WriteConcern = import('../../client/receipt.ts').WriteConcern;
/** The faults of a secondary; `reorder` is only there while it is on, and older nodes do not know it. */
export type Faults = import('../../core/faults.ts').Faults & { readonly reorder?: boolean };
