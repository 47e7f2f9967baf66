/**
 * The timeouts of test clusters. They are long, because a busy machine stalls a process for seconds,
 * and that must not make a node Suspected or start an election. A killed node is still detected at
 * once, because its connections are refused: the master marks it Unhealthy after three heartbeat
 * intervals, and members replace it within a tenth of the election timeout. Only the detection of
 * a paused or partitioned node waits for a timeout.
 */

/** Frequent heartbeats, so that a killed or returning node is detected soon. */
export const FAST = { HEARTBEAT_INTERVAL_MS: 100, HEARTBEAT_TIMEOUT_MS: 5000 };

/** The settings of members. They cap the heartbeat timeout at half of the election timeout. */
export const ELECTION = { ...FAST, ELECTION_TIMEOUT_MS: 5000 };

/** For a test that waits until a paused secondary is Unhealthy, which then takes 1.5 s. */
export const SHORT_HEARTBEAT_TIMEOUT = { HEARTBEAT_TIMEOUT_MS: 500 };

/** For a test that waits until a paused or partitioned master is replaced or steps down. */
export const SHORT_ELECTION_TIMEOUT = { ELECTION_TIMEOUT_MS: 2000 };
