/** The Prometheus metrics of a node: the name, help text and sample source of each. */
import { readFileSync } from 'node:fs';
import type {
  DifferentSetting,
  SecondaryHealth,
} from '../../../protocol/cluster/secondary-health.ts';
import type { DiskSpace, TokensFileStatus } from '../../api/ports.ts';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import type { Master } from '../../core/master.ts';
import { CLUSTER_STATUSES } from '../../core/master-ports.ts';
import type { Node } from '../../core/node.ts';
import { ROLES } from '../../core/node-ports.ts';
import { STATUSES } from '../../core/replication/failure-detector.ts';
import { formatMetric, type Sample } from '../../wire/exposition.ts';
import type { Validity } from '../certificate.ts';
import { measureTimeAhead } from '../clock-check.ts';
import type { Scrubber } from '../disk/scrubber.ts';
import { CONSUMER_METRIC_NAMES } from './consumer-metrics.ts';
import { type LoopDelay, RESOLUTION_MS } from './loop-delay.ts';
import type { MasterCounts } from './master-counts.ts';

const { version } = JSON.parse(
  readFileSync(new URL('../../../../../package.json', import.meta.url), 'utf8'),
) as { version: string };

const STARTED_AT = Date.now() / 1000 - process.uptime();

/** The state from which a node's metrics are read. */
export interface NodeView {
  readonly nodeId: string;
  readonly node: Node;
  readonly delay: LoopDelay;
  readonly counts: MasterCounts;
  readonly scrubber: Scrubber | null;
  readonly space: DiskSpace | null;
  readonly isDiskFull: boolean;
  readonly validity: Validity | null;
  readonly tokensFile: TokensFileStatus | null;
  readonly isStale: boolean;
  /** In ms since 1970; null before the first backup from this process. */
  readonly lastBackupAt: number | null;
  readonly differentSettings: readonly DifferentSetting[];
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

const NODE_METRICS: Metrics<NodeView> = {
  replicated_log_info: [
    'Node id, role and version.',
    ({ nodeId, node }) => [[1, { node_id: nodeId, role: node.role, version }]],
  ],
  replicated_log_length: [
    'Seq of the last message visible on this node.',
    ({ node }) => node.length,
  ],
  replicated_log_start: [
    'Seq of the first message retained on this node.',
    ({ node }) => node.log.start,
  ],
  replicated_log_size_bytes: [
    'Size of the retained messages with their tags and keys, as MAX_LOG_BYTES counts it.',
    ({ node }) => node.sizeBytes,
  ],
  replicated_log_trimmed_messages_total: [
    'Messages trimmed since the process started.',
    ({ node }) => node.trimmed.messages,
  ],
  replicated_log_trimmed_bytes_total: [
    'Size of the trimmed messages.',
    ({ node }) => node.trimmed.bytes,
  ],
  replicated_log_epoch: ['Highest epoch seen by this node.', ({ node }) => node.epoch],
  replicated_log_discarded_entries_total: [
    'Entries truncated from the log since the process started.',
    ({ node }) => node.discarded,
  ],
  replicated_log_last_backup_timestamp_seconds: [
    'When a backup from this node was last completed, in seconds since the Unix epoch; absent if there was none since the process started.',
    ({ lastBackupAt }) => (lastBackupAt === null ? [] : lastBackupAt / 1000),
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
    'Process start time, in seconds since the Unix epoch.',
    () => STARTED_AT,
  ],
  nodejs_eventloop_delay_seconds: [
    `Event loop delay, sampled every ${RESOLUTION_MS} ms.`,
    ({ delay, now }) => delay.samples(now),
    'summary',
  ],
};

const DISK_METRICS: Metrics<NodeView & { readonly scrubber: Scrubber }> = {
  replicated_log_disk_free_bytes: [
    'Space available to this node on the file system of DATA_DIR.',
    ({ space }) => space?.freeBytes ?? [],
  ],
  replicated_log_disk_size_bytes: [
    'Size of the file system of DATA_DIR, without its reserved blocks.',
    ({ space }) => space?.sizeBytes ?? [],
  ],
  replicated_log_disk_full: [
    '1 if this node cannot store entries, because its disk is full.',
    ({ isDiskFull }) => Number(isDiskFull),
  ],
  replicated_log_damaged_entries: [
    'Entries that are damaged on disk and cannot be read until they are repaired.',
    ({ node: { log } }) =>
      log.damage.reduce((sum, { from, to }) => sum + to + 1 - Math.max(from, log.start), 0),
  ],
  replicated_log_repaired_segments_total: [
    'Sealed segments rewritten because they or their indexes were damaged.',
    ({ scrubber }) => scrubber.repairedSegments,
  ],
  replicated_log_scrubbed_bytes_total: [
    'Bytes of sealed segments verified by the background scrub.',
    ({ scrubber }) => scrubber.scrubbedBytes,
  ],
  replicated_log_block_reads_total: [
    'Blocks of sealed segments read from disk because they were not cached.',
    ({ scrubber }) => scrubber.blockReads,
  ],
};

const CERTIFICATE_METRICS: Metrics<Validity> = {
  replicated_log_certificate_start_timestamp_seconds: [
    'Start of the validity of the TLS certificate in use, in seconds since the Unix epoch.',
    ({ fromMs }) => fromMs / 1000,
  ],
  replicated_log_certificate_expiry_timestamp_seconds: [
    'Expiry of the TLS certificate in use, in seconds since the Unix epoch.',
    ({ toMs }) => toMs / 1000,
  ],
};

const TOKENS_FILE_METRICS: Metrics<TokensFileStatus> = {
  replicated_log_tokens_file_refused: [
    '1 while TOKENS_FILE is invalid or unreadable, with the version whose tokens are in use.',
    ({ version, refused }) => [[Number(refused), { version }]],
  ],
};

const MASTER_METRICS: Metrics<MasterView> = {
  replicated_log_size_limit_bytes: [
    'Size beyond which appends get 507; absent without a limit.',
    ({ master }) => master.sizeLimitBytes ?? [],
  ],
  replicated_log_full: [
    '1 if appends get 507, because the log has reached its size limit.',
    ({ master }) => Number(master.isLogFull),
  ],
  replicated_log_time_ahead_seconds: [
    "How far the time of the newest entry is ahead of the master's clock; 0 if it is not.",
    ({ node }) => measureTimeAhead(node) / 1000,
  ],
  replicated_log_appended_messages_total: [
    'Messages appended since the process started.',
    ({ counts }) => counts.messages,
  ],
  replicated_log_duplicate_appends_total: [
    'Appends deduplicated by their idempotency key.',
    ({ counts }) => counts.duplicates,
  ],
  replicated_log_append_duration_seconds: [
    'Time from the arrival of an append to its acknowledgement, by write concern.',
    ({ counts }) => counts.durations.flatMap((histogram, i) => histogram.samples({ w: i + 1 })),
    'histogram',
  ],
  replicated_log_waiting_clients: [
    'Clients waiting for their write concern.',
    ({ master }) => master.waiting,
  ],
  replicated_log_oldest_wait_seconds: [
    'Wait time of the longest-waiting client.',
    ({ master, now }) => master.oldestWaitMs(now) / 1000,
  ],
  replicated_log_read_only: [
    '1 if the master rejects appends, for lack of a quorum or permanently.',
    ({ master }) => Number(master.status() === 'read-only'),
  ],
  replicated_log_status: [
    'Status reported by GET /health: 1 for the current status, 0 for the others.',
    ({ master, isDiskFull }) => stateSet('status', CLUSTER_STATUSES, master.status(isDiskFull)),
  ],
  replicated_log_quorum_required: [
    'Number of available nodes required to accept appends.',
    ({ master }) => master.quorum().required,
  ],
  replicated_log_quorum_available: [
    'Number of available nodes, including the master.',
    ({ master }) => master.quorum().available,
  ],
  replicated_log_secondary_status: [
    'Failure detector status of a secondary: 1 for the current status, 0 for the others.',
    ({ secondaries }) =>
      secondaries.flatMap(({ id, status }) =>
        stateSet('status', STATUSES, status, { secondary: id }),
      ),
  ],
  replicated_log_secondary_different_settings: [
    "Number of a member's retention settings, size limits and DEFAULT_W that differ from the master's.",
    perSecondary(
      ({ id }, { differentSettings }) =>
        differentSettings.filter(({ node, name }) => node === id && !name.endsWith('_TOKEN'))
          .length,
    ),
  ],
  replicated_log_secondary_acked_length: [
    'Log length acknowledged by a secondary.',
    perSecondary(({ length }) => length),
  ],
  replicated_log_secondary_lag_entries: [
    'Messages by which a secondary lags the master; absent if it is Unhealthy with a last known lag of 0.',
    perSecondary(({ lag, status }) => (lag === 0 && status === 'Unhealthy' ? null : lag)),
  ],
  replicated_log_secondary_lag_seconds: [
    'Age of the oldest message missing on a secondary; keeps growing while it is Unhealthy.',
    perSecondary(lagSeconds),
  ],
  replicated_log_replication_attempts_total: [
    'Replication streams opened and replication attempts failed.',
    ({ secondaries, counts }) =>
      secondaries.flatMap(({ id }) =>
        results(counts.of(id), ['opened', 'failed'], { secondary: id }),
      ),
  ],
  replicated_log_replication_sent_bytes_total: [
    'Bytes of replication frames sent.',
    perSecondary(({ id }, { counts }) => counts.of(id).sentBytes),
  ],
};

const SECONDARY_METRICS: Metrics<NodeView> = {
  replicated_log_stale: [
    '1 if this node has lost its master or is rejected by it, so that its reads may be out of date.',
    ({ isStale }) => Number(isStale),
  ],
  replicated_log_held_messages: [
    'Messages received but not yet visible.',
    ({ node }) => node.bufferedCount,
  ],
  replicated_log_duplicate_entries_total: [
    'Received messages that were already in the log.',
    ({ node }) => node.secondary.counts.duplicates,
  ],
  replicated_log_frames_total: [
    'Replication frames applied or rejected.',
    ({ node }) => results(node.secondary.counts, ['applied', 'refused']),
  ],
};

const MEMBER_METRICS: Metrics<NodeView> = {
  replicated_log_role: [
    'Role of this member: 1 for the current role, 0 for the others.',
    ({ node }) => stateSet('role', ROLES, node.role),
  ],
  replicated_log_master_known: [
    '1 if this member knows of a master.',
    ({ node, now }) => Number(node.masterAt(now) !== null),
  ],
  replicated_log_elections_total: [
    'Elections started by this member, by result.',
    ({ node }) => results(node.stats.elections, ['won', 'lost']),
  ],
  replicated_log_handovers_total: [
    'Leadership transfers started by this master, by result.',
    ({ node }) => results(node.stats.handovers, ['done', 'failed']),
  ],
  replicated_log_without_master_seconds_total: [
    'Time without a known master since the process started.',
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
  const timeOfFirst = () =>
    unlessDamaged(
      () => log.timeAt(first),
      () => log.newestTimeAt(first),
    );
  const since = () => timeOfFirst() || STARTED_AT * 1000;
  const missingMs = lag === 0 || first > log.length ? 0 : Math.max(0, Date.now() - since());
  if (status !== 'Unhealthy') return missingMs / 1000;
  if (lastSeenMsAgo === null && lag === 0) return null;
  return Math.max(missingMs, lastSeenMsAgo ?? 0) / 1000;
}

/** One sample per state: 1 for the current state, 0 for the others. */
function stateSet(label: string, words: readonly string[], now: string, labels = {}): Sample[] {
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
function perSecondary(value: (health: SecondaryHealth, view: MasterView) => number | null) {
  return (view: MasterView): Sample[] =>
    view.secondaries.flatMap((health) => {
      const known = value(health, view);
      return known === null ? [] : [[known, { secondary: health.id }]];
    });
}

/**
 * All metric names: those of any master or secondary, and those that need elections, a disk, TLS, named
 * tokens or consumers.
 */
export const METRIC_NAMES = {
  all: [NODE_METRICS, MASTER_METRICS, SECONDARY_METRICS].flatMap(Object.keys),
  ofMembers: Object.keys(MEMBER_METRICS),
  ofDisks: Object.keys(DISK_METRICS),
  ofCertificates: Object.keys(CERTIFICATE_METRICS),
  ofTokensFiles: Object.keys(TOKENS_FILE_METRICS),
  ofConsumers: CONSUMER_METRIC_NAMES,
};

/** The body of `GET /metrics`. */
export function renderMetrics(view: NodeView): string {
  const { scrubber, validity, tokensFile } = view;
  const { activeMaster: master, members } = view.node;
  const secondaries = master?.secondaries(view.now) ?? [];
  return [
    render(NODE_METRICS, view),
    scrubber === null ? '' : render(DISK_METRICS, { ...view, scrubber }),
    validity === null ? '' : render(CERTIFICATE_METRICS, validity),
    tokensFile === null ? '' : render(TOKENS_FILE_METRICS, tokensFile),
    master === null ? '' : render(MASTER_METRICS, { ...view, master, secondaries }),
    master === null || members !== null ? render(SECONDARY_METRICS, view) : '',
    members === null ? '' : render(MEMBER_METRICS, view),
  ].join('');
}

function render<View>(metrics: Metrics<View>, view: View): string {
  const texts = Object.entries(metrics).map(([name, [help, samplesOf, given]]) => {
    const samples = samplesOf(view);
    const type = given ?? (name.endsWith('_total') ? 'counter' : 'gauge');
    return formatMetric(name, type, help, typeof samples === 'number' ? [[samples]] : samples);
  });
  return texts.join('');
}
