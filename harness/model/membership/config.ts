/**
 * The constants of the membership model: the bounds, the fault model and the rules. A member list
 * has n voter slots, and a majority of them is m.
 */

export type ChangeKind =
  /** A read replica becomes a member. */
  | 'add'
  /** A member other than the master becomes a read replica. */
  | 'remove'
  /** A read replica gets a lost disk's slot: in one change if n is even, else via a vacant slot. */
  | 'replace'
  /** The same in one change for every n. */
  | 'replace-at-once'
  /** The slot of any other member becomes vacant, even if its disk exists, and is filled later. */
  | 'vacate-any';

export interface Config {
  // The bounds.

  /** All disks that ever exist: members, read replicas and spares. */
  readonly disks: number;
  /** The number of members at first. The other disks are read replicas without a log. */
  readonly members: number;
  /** The number of epochs, including that of the first master. */
  readonly epochs: number;
  readonly appends: number;
  readonly changes: number;
  readonly changeKinds: readonly ChangeKind[];
  /** The number of disks that are lost in a behaviour. */
  readonly losses: number;
  /** Whether the behaviour starts without any list or log. Needs `messages: 'every-order'`. */
  readonly bootstraps: boolean;
  /**
   * `coarse` has far fewer states, because it omits some orders of messages. A candidate gets all
   * promises at once, and uses any newer list that a node has. Nodes receive only from masters that
   * can still make progress, store their whole log, and are acknowledged at once.
   */
  readonly messages: 'coarse' | 'every-order';

  // The fault model: at most n-m disks of a list are lost at once.

  /** How many more may be lost. */
  readonly extraLosses: number;
  readonly losesOnlyReadReplicas: boolean;
  /** Until a majority has a new list, the limit applies to both the old and the new one. */
  readonly limitsBothLists: boolean;

  // The rules. A check disables one to show that it is needed.

  readonly electionQuorum: 'majority' | 'n-m+1';
  /** Only the promises and acks of members count. */
  readonly countsOnlyMembers: boolean;
  /** A node makes no promise to a candidate whose list is older than its own. */
  readonly rejectsOlderLists: boolean;
  /** A new master writes its list again, under its own epoch. */
  readonly rewritesListAtTakeover: boolean;
  /** A change waits until a majority has acknowledged the current list. */
  readonly changeWaitsForList: boolean;
  /** Such an ack counts only if the node followed this master when it sent it. */
  readonly listAcksNeedEpoch: boolean;
  /** A change waits until the master's epoch start marker is committed. */
  readonly changeWaitsForMarker: boolean;
  /** A change waits until a majority of the current list stores all committed entries. */
  readonly changeWaitsForCommitted: boolean;
  /** A node joins only when it has all committed entries. Safety does not need this. */
  readonly joinWaitsForCatchUp: boolean;
  /** A replacement disk is a different voter. If false, a wiped node keeps its voter slot. */
  readonly identifiesDisks: boolean;

  // The rules of bootstrap.

  /** The founder of a log has first polled all members, and none has a log. */
  readonly bootstrapPollsAll: boolean;
  /** It needs the promises of all members. */
  readonly bootstrapNeedsAllPromises: boolean;
  /** A member stores the first list when it makes that promise. */
  readonly bootstrapPromiseStoresList: boolean;
  /** A message to a lost disk does not reach its replacement. */
  readonly messagesNameDisk: boolean;

  // The optional invariant.

  readonly checksElectionPossible: boolean;
}

export const DEFAULTS: Config = {
  disks: 4,
  members: 3,
  epochs: 3,
  appends: 1,
  changes: 2,
  changeKinds: ['add', 'remove'],
  losses: 0,
  bootstraps: false,
  messages: 'coarse',

  extraLosses: 0,
  losesOnlyReadReplicas: false,
  limitsBothLists: true,

  electionQuorum: 'majority',
  countsOnlyMembers: true,
  rejectsOlderLists: true,
  rewritesListAtTakeover: true,
  changeWaitsForList: true,
  listAcksNeedEpoch: true,
  changeWaitsForMarker: true,
  changeWaitsForCommitted: true,
  joinWaitsForCatchUp: true,
  identifiesDisks: true,

  bootstrapPollsAll: true,
  bootstrapNeedsAllPromises: true,
  bootstrapPromiseStoresList: true,
  messagesNameDisk: true,

  checksElectionPossible: false,
};
