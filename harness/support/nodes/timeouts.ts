/**
 * The timeouts of test clusters. They are long, because a busy machine stalls a process for seconds,
 * and that must not make a node Suspected or start an election. A killed node is still detected at
 * once, because its connections are refused: the master marks it Unhealthy after three heartbeat
 * intervals, and members replace it within a tenth of the election timeout. Only the detection of
 * a paused or partitioned node waits for a timeout.
 */

/** The defaults of every master. They are shorter than `DEADLINE_MS`, since `fetch` can miss a reset. */
export const LONG_TIMEOUTS = { HEARTBEAT_TIMEOUT_MS: 10_000, RECOVERY_TIMEOUT_MS: 10_000 };

/** Frequent heartbeats, so that a killed or returning node is detected soon. */
export const FAST = { ...LONG_TIMEOUTS, HEARTBEAT_INTERVAL_MS: 100 };

/** The settings of members. They cap the other timeouts at half of the election timeout. */
export const ELECTION = { ...FAST, ELECTION_TIMEOUT_MS: 10_000 };

/** For a test that waits until a paused secondary is Unhealthy, which then takes 6 s. */
export const SHORT_HEARTBEAT_TIMEOUT = { HEARTBEAT_TIMEOUT_MS: 2000 };

/** For a test that waits until a paused or partitioned master is replaced or steps down. */
export const SHORT_ELECTION_TIMEOUT = { ELECTION_TIMEOUT_MS: 3000 };
