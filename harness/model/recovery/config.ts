/**
 * The constants of the recovery model: the cluster, the bounds, the fault model and the rules. With
 * n nodes, a majority is m. The defaults are a fixed master without a disk.
 */

export interface Config {
  // The cluster.

  /** `fixed`: only node 0 runs a master. `elected`: any complete member may campaign. */
  readonly master: 'fixed' | 'elected';
  /** n, including the master. */
  readonly nodes: number;
  /** Whether a fixed master keeps its log when it restarts. */
  readonly masterHasDisk: boolean;
  /**
   * `steady`: node 0 is the master, and all nodes are complete and have its empty log.
   * `empty`: no node has a log. `forgotten-promise`: see `forgetPromise` in `init.ts`.
   */
  readonly start: 'steady' | 'empty' | 'forgotten-promise';

  // The bounds.

  /** The number of appends in a behaviour. */
  readonly entries: number;
  /** The number of ballots, including that of the first master. */
  readonly ballots: number;
  /** How often a node loses its data. A restart of a fixed master without a disk is not counted. */
  readonly losses: number;
  /** The number of incarnations of a fixed master, including the first. */
  readonly masterIncarnations: number;

  // The fault model.

  /** How many nodes may be incomplete at once. */
  readonly toleratedLosses: 'm-1' | 'n-m';
  /**
   * What happens when more are incomplete. `stop`: the search does not continue. `forget-acks`: it
   * continues, and only the entries that are acknowledged afterwards must survive.
   */
  readonly beyondTolerance: 'stop' | 'forget-acks';
  /**
   * Whether the previous incarnation of a fixed master, the zombie, keeps running beside the new
   * one. `limited`: only if it had taken over, and no secondary loses its data until it exits.
   */
  readonly zombie: 'never' | 'limited' | 'unlimited';
  /** Whether the master may restart from the zombie's disk, which had been replaced. */
  readonly oldDiskReturns: boolean;
  /** Whether a node that loses its log keeps its promise. */
  readonly promiseSurvivesLoss: boolean;
  /** Whether a master that stops may have frames in flight to incarnations that never responded. */
  readonly framesToUnseenIncarnations: boolean;

  // The rules. A check sets one to false to show that it is needed.

  /** A takeover needs complete nodes. If false, any majority of responses is enough. */
  readonly requiresCompleteness: boolean;
  /** The number of complete nodes for the rule `complete-quorum`. */
  readonly completeQuorum: 'n-m+1' | 1;
  /** The rule `all-answered` counts a node that has a different log. */
  readonly countsOtherLogs: boolean;
  /** The responders that a fixed master needs for the rule `new-log`. */
  readonly newLogQuorum: 'majority' | 'majority-of-secondaries';
  /** A node that responds to a prepare promises its ballot. */
  readonly voterPromises: boolean;
  /** A candidate promises its own ballot. */
  readonly candidatePromises: boolean;
  /** A frame is addressed to one incarnation, and all others reject it. */
  readonly framesNameIncarnation: boolean;
  /** The same for `completeFrom`, the length at which a node becomes complete. */
  readonly completeFromNamesIncarnation: boolean;
  /** A master writes its epoch start marker at takeover. If false, with its first entry. */
  readonly writesMarkerAtTakeover: boolean;
  /** A node needs that marker before its acks count, and before it becomes complete. */
  readonly requiresMarker: boolean;

  // Rules that only the model has. See `admission.ts` for the first four.

  /** Only the acks of admitted nodes count toward a majority. */
  readonly acksNeedAdmission: boolean;
  /** Only an admitted node becomes complete. */
  readonly completenessNeedsAdmission: boolean;
  /**
   * The round of heartbeats that precedes an admission. `restarting`: every round starts again when
   * the master sees another incomplete incarnation. `independent`: it does not.
   */
  readonly admissionRound: 'none' | 'independent' | 'restarting';
  /** A round counts only the responses to heartbeats that were sent after it began. */
  readonly roundNeedsFreshResponses: boolean;
  /** After the last promise, a candidate has each promise confirmed by the same incarnation. */
  readonly confirmsPromises: boolean;
  /**
   * A candidate does not count itself as complete if a voter's last promise was newer than its
   * own.
   */
  readonly detectsStaleDisk: boolean;

  // The optional invariants.

  readonly checksNoStaleCommit: boolean;
  readonly checksTakeoverPossible: boolean;
}

export const DEFAULTS: Config = {
  master: 'fixed',
  nodes: 3,
  masterHasDisk: false,
  start: 'steady',

  entries: 2,
  ballots: 3,
  losses: 1,
  masterIncarnations: 3,

  toleratedLosses: 'm-1',
  beyondTolerance: 'stop',
  zombie: 'never',
  oldDiskReturns: false,
  promiseSurvivesLoss: false,
  framesToUnseenIncarnations: true,

  requiresCompleteness: true,
  completeQuorum: 'n-m+1',
  countsOtherLogs: false,
  newLogQuorum: 'majority',
  voterPromises: true,
  candidatePromises: true,
  framesNameIncarnation: true,
  completeFromNamesIncarnation: true,
  writesMarkerAtTakeover: true,
  requiresMarker: true,

  acksNeedAdmission: false,
  completenessNeedsAdmission: true,
  admissionRound: 'none',
  roundNeedsFreshResponses: true,
  confirmsPromises: false,
  detectsStaleDisk: false,

  checksNoStaleCommit: true,
  checksTakeoverPossible: false,
};
