/** The Prometheus metrics of a node: the name, help text and sample source of each. */
import { readFileSync } from 'node:fs';
import type { Master } from '../../core/master.ts';
import { CLUSTER_STATUSES } from '../../core/master-ports.ts';
import type { Node } from '../../core/node.ts';
import { ROLES } from '../../core/node-ports.ts';
import { STATUSES } from '../../core/replication/failure-detector.ts';
import type { SecondaryHealth } from '../../core/replication/secondary-health.ts';
import { exposed, type Sample } from '../../wire/exposition.ts';
import { type LoopDelay, RESOLUTION_MS } from './loop-delay.ts';
import type { MasterCounts } from './master-counts.ts';

const { version } = JSON.parse(
  readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8'),
) as { version: string };

const STARTED_AT = Date.now() / 1000 - process.uptime();

/** The state from which a node's metrics are read. */
export interface NodeView {
  readonly nodeId: string;
  readonly node: Node;
  readonly delay: LoopDelay;
  readonly counts: MasterCounts;
  readonly now: number;
}

interface MasterView extends NodeView {
  readonly master: Master;
  readonly secondaries: readonly SecondaryHealth[];
}

/**
 * Metric definitions by name. An unlabelled metric yields a single number. Unless a type is given,
 * names that end in `_total` are counters and all others are gauges.
 */
type Metrics<View> = Readonly<
  Record<
    string,
    readonly [
      help: string,
      samples: (view: View) => number | readonly Sample[],
      type?: 'histogram' | 'summary',
    ]
  >
>;

const OF_EVERY_NODE: Metrics<NodeView> = {
  replicated_log_info: [
    'Which node this is.',
    ({ nodeId, node }) => [[1, { node_id: nodeId, role: node.role, version }]],
  ],
  replicated_log_length: [
    'The seq of the last message that this node shows.',
    ({ node }) => node.length,
  ],
  replicated_log_start: [
    'The seq of the first message that this node keeps.',
    ({ node }) => node.log.start,
  ],
  replicated_log_trimmed_messages_total: [
    'Messages trimmed in this run.',
    ({ node }) => node.trimmed.messages,
  ],
  replicated_log_trimmed_bytes_total: [
    'Bytes of memory of trimmed messages.',
    ({ node }) => node.trimmed.bytes,
  ],
  replicated_log_epoch: ['The highest epoch that this node has seen.', ({ node }) => node.epoch],
  replicated_log_discarded_entries_total: [
    'Entries cut off its log in this run.',
    ({ node }) => node.discarded,
  ],
  process_cpu_seconds_total: [
    'User and system CPU time.',
    () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    },
  ],
  process_resident_memory_bytes: ['Resident memory.', () => process.memoryUsage.rss()],
  process_start_time_seconds: [
    'When the process started, in seconds of Unix time.',
    () => STARTED_AT,
  ],
  nodejs_eventloop_delay_seconds: [
    `How late the event loop was, looked at every ${RESOLUTION_MS} ms.`,
    ({ delay, now }) => delay.samples(now),
    'summary',
  ],
};

const OF_MASTERS: Metrics<MasterView> = {
  replicated_log_appended_messages_total: [
    'Messages given a position in this run.',
    ({ counts }) => counts.messages,
  ],
  replicated_log_duplicate_appends_total: [
    'Appends that repeated a known key.',
    ({ counts }) => counts.duplicates,
  ],
  replicated_log_append_duration_seconds: [
    'From the arrival of an append to its acknowledgement, by the nodes it asks for.',
    ({ counts }) => counts.durations.flatMap((one, i) => one.samples({ w: i + 1 })),
    'histogram',
  ],
  replicated_log_waiting_clients: ['Clients that wait for acks.', ({ master }) => master.waiting],
  replicated_log_oldest_wait_seconds: [
    'How long the first of them has waited.',
    ({ master, now }) => master.oldestWaitMs(now) / 1000,
  ],
  replicated_log_read_only: [
    'Whether appends are refused for want of a quorum, or for good.',
    ({ master }) => Number(master.status() === 'read-only'),
  ],
  replicated_log_status: [
    'What GET /health says: 1 for the status that it is.',
    ({ master }) => oneOf('status', CLUSTER_STATUSES, master.status()),
  ],
  replicated_log_quorum_required: [
    'Nodes that must be available for appends.',
    ({ master }) => master.quorum().required,
  ],
  replicated_log_quorum_available: [
    'Nodes that are, the master included.',
    ({ master }) => master.quorum().available,
  ],
  replicated_log_secondary_status: [
    'What the failure detector says: 1 for the status that it is.',
    ({ secondaries }) =>
      secondaries.flatMap(({ id, status }) => oneOf('status', STATUSES, status, { secondary: id })),
  ],
  replicated_log_secondary_acked_length: [
    'Messages that it has stated to show.',
    each(({ length }) => length),
  ],
  replicated_log_secondary_lag_entries: [
    'Messages of the master that it has not; no value if it is Unhealthy and lacked none.',
    each(({ lag, status }) => (lag === 0 && status === 'Unhealthy' ? null : lag)),
  ],
  replicated_log_secondary_lag_seconds: [
    'How old the first message is that it has not; grows while it is Unhealthy.',
    each(lagSeconds),
  ],
  replicated_log_replication_attempts_total: [
    'Streams that were opened, and attempts that failed.',
    ({ secondaries, counts }) =>
      secondaries.flatMap(({ id }) =>
        results(counts.of(id), ['opened', 'failed'], { secondary: id }),
      ),
  ],
  replicated_log_replication_sent_bytes_total: [
    'Bytes of frames that were sent.',
    each(({ id }, { counts }) => counts.of(id).sentBytes),
  ],
};

const OF_SECONDARIES: Metrics<NodeView> = {
  replicated_log_held_messages: [
    'Messages received that are not shown yet.',
    ({ node }) => node.held,
  ],
  replicated_log_duplicate_entries_total: [
    'Messages received that were here already.',
    ({ node }) => node.secondary.counts.duplicates,
  ],
  replicated_log_frames_total: [
    'Frames that were taken in, or not.',
    ({ node }) => results(node.secondary.counts, ['applied', 'refused']),
  ],
};

const OF_MEMBERS: Metrics<NodeView> = {
  replicated_log_role: [
    'What this member is: 1 for the role that it has.',
    ({ node }) => oneOf('role', ROLES, node.role),
  ],
  replicated_log_master_known: [
    'Whether this member knows of a master.',
    ({ node, now }) => Number(node.masterAt(now) !== null),
  ],
  replicated_log_elections_total: [
    'How often this member stood, by the outcome.',
    ({ node }) => results(node.tally.elections, ['won', 'lost']),
  ],
  replicated_log_handovers_total: [
    'Handovers of this master, by the outcome.',
    ({ node }) => results(node.tally.handovers, ['done', 'failed']),
  ],
  replicated_log_without_master_seconds_total: [
    'How long this member has known of no master in this run.',
    ({ node, now }) => node.withoutMasterMs(now) / 1000,
  ],
};

/**
 * The age of the oldest entry missing on a secondary. An Unhealthy secondary may have lost
 * everything since it was last seen, so its lag keeps growing. Returns null if it has never been
 * seen and the log has nothing for it.
 */
function lagSeconds(
  { status, length, lag, lastSeenMsAgo }: SecondaryHealth,
  { node: { log } }: NodeView,
): number | null {
  const first = Math.max(length + 1, log.start);
  // Entries written by earlier versions have no timestamp; they predate this process.
  const since = () => log.timeAt(first) || STARTED_AT * 1000;
  const missingMs = lag === 0 || first > log.length ? 0 : Math.max(0, Date.now() - since());
  if (status !== 'Unhealthy') return missingMs / 1000;
  if (lastSeenMsAgo === null && lag === 0) return null;
  return Math.max(missingMs, lastSeenMsAgo ?? 0) / 1000;
}

/** One sample per state: 1 for the current state, 0 for the others. */
function oneOf(label: string, words: readonly string[], now: string, labels = {}): Sample[] {
  return words.map((word) => [Number(word === now), { ...labels, [label]: word }]);
}

/** One sample per counter, labelled `result`. */
function results<Result extends string>(
  counts: Readonly<Record<Result, number>>,
  all: readonly Result[],
  labels = {},
): Sample[] {
  return all.map((result) => [counts[result], { ...labels, result }]);
}

/** One sample per secondary; null values are omitted. */
function each(value: (health: SecondaryHealth, view: MasterView) => number | null) {
  return (view: MasterView): Sample[] =>
    view.secondaries.flatMap((health) => {
      const known = value(health, view);
      return known === null ? [] : [[known, { secondary: health.id }]];
    });
}

/** All metric names: those of any master or secondary, and those that only members export. */
export const METRIC_NAMES = {
  all: [OF_EVERY_NODE, OF_MASTERS, OF_SECONDARIES].flatMap(Object.keys),
  ofMembers: Object.keys(OF_MEMBERS),
};

/** The body of `GET /metrics`. */
export function metricsPage(view: NodeView): string {
  const { activeMaster: master, members } = view.node;
  const secondaries = master?.secondaries(view.now) ?? [];
  return [
    page(OF_EVERY_NODE, view),
    master === null ? '' : page(OF_MASTERS, { ...view, master, secondaries }),
    master === null || members !== null ? page(OF_SECONDARIES, view) : '',
    members === null ? '' : page(OF_MEMBERS, view),
  ].join('');
}

function page<View>(metrics: Metrics<View>, view: View): string {
  const texts = Object.entries(metrics).map(([name, [help, samplesOf, given]]) => {
    const samples = samplesOf(view);
    const type = given ?? (name.endsWith('_total') ? 'counter' : 'gauge');
    return exposed(name, type, help, typeof samples === 'number' ? [[samples]] : samples);
  });
  return texts.join('');
}
