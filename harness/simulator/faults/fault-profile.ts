/**
 * The fault profile of a simulation (swarm testing). The seed generates the fault probabilities,
 * and sets about half of them to zero, so that some simulations have a single kind of fault and
 * others have all. A fault that does not apply to a kind of cluster is always zero.
 */

/** Fault probabilities, by default per machine and nemesis step (about 400 ms). */
const NO_FAULTS = {
  crashRate: 0,
  wipeRate: 0,
  pauseRate: 0,
  jumpRate: 0,
  /** A clock changes its rate. */
  driftRate: 0,
  /** Disk syncs hang for a while. */
  hangRate: 0,
  fullRate: 0,
  partitionRate: 0,
  isolateRate: 0,
  /** A member restarts with a wrong member list. */
  wrongListRate: 0,
  /** A gray failure: heartbeats pass between two machines, but streams do not. */
  grayRate: 0,
  /** The address of one machine is routed to another. */
  misrouteRate: 0,
  /** A node receives frames that no master sent. */
  forgeryRate: 0,
  /** From here to `scenarioRate`: only for masters. */
  masterCrashRate: 0,
  secondMasterRate: 0,
  handoverRate: 0,
  /** The operator adds or removes a member. */
  membershipRate: 0,
  scenarioRate: 0,
  /** Per message: it is lost, arrives much later, or is duplicated. */
  lossRate: 0,
  lateRate: 0,
  duplicateRate: 0,
  /** Per frame: its stream breaks. */
  breakRate: 0,
  /** Per ack: a false ack precedes it. */
  falseAckRate: 0,
};

export type Rate = keyof typeof NO_FAULTS;

/** No faults except those that the test injects itself. */
export const FAULT_FREE = {
  ...NO_FAULTS,
  /** The number of read replicas that join the cluster. */
  readers: 0,
  quorumAppend: true,
  latencyMs: 5,
  /** The longest disk sync, in ms. */
  fsyncMs: 5,
  /** The settings of the secondaries' built-in fault injection. */
  delayMs: 0,
  errorRate: 0,
  errorAfterApplyRate: 0,
  reorder: false,
  /** Whether the nemesis may destroy more data than the durability guarantee tolerates. */
  isReckless: false,
};

export interface FaultProfile extends Readonly<typeof FAULT_FREE> {
  /** The initial cluster size, including the master. */
  readonly nodes: number;
  /** `none`: logs are in memory. `always`: on a synced disk. `never`: on a disk without syncs. */
  readonly disk: 'none' | 'always' | 'never';
}

/** No faults except scenarios, so that each scenario runs to its end undisturbed. */
export const SCENARIOS_ONLY: Partial<FaultProfile> = { ...FAULT_FREE, scenarioRate: 0.05 };

/** Zero in half of the simulations, and otherwise uniform up to `max`. */
export function upTo(max: number, random: () => number): number {
  return random() < 0.5 ? 0 : random() * max;
}

/**
 * Generates the part of the profile that both kinds of cluster share. `random` returns numbers in
 * [0, 1).
 */
export function generateProfile(random: () => number): typeof FAULT_FREE {
  return {
    ...FAULT_FREE,
    latencyMs: 1 + random() * (random() < 0.4 ? 200 : 20),
    fsyncMs: random() < 0.7 ? random() * 10 : random() * 200,
    lossRate: upTo(0.2, random),
    lateRate: upTo(0.1, random),
    duplicateRate: upTo(0.2, random),
    breakRate: upTo(0.2, random),
    reorder: random() < 0.25,
    crashRate: upTo(0.05, random),
    wipeRate: upTo(0.08, random),
    pauseRate: upTo(0.04, random),
    jumpRate: upTo(0.03, random),
    fullRate: upTo(0.03, random),
    partitionRate: upTo(0.06, random),
    isolateRate: upTo(0.04, random),
  };
}
