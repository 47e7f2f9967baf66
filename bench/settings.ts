/** The settings of a run, from environment variables. */
import { existsSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { RUNTIME } from '../test/support/runtime.ts';
import { isOn } from '../test/support/settings.ts';

const { env } = process;

/** The duration and number of slices. A slice is a short period of load on one target. */
export interface SliceTimes {
  readonly rounds: number;
  /** Unmeasured load before each slice. */
  readonly warmUpMs: number;
  readonly measureMs: number;
  /** The slice duration in the first round, which only warms up the servers. */
  readonly firstMs: number;
}

const isQuick = isOn('QUICK');
const full: SliceTimes = { rounds: 11, warmUpMs: 250, measureMs: 800, firstMs: 1500 };
const quick: SliceTimes = { rounds: 3, warmUpMs: 50, measureMs: 150, firstMs: 300 };

/** Debian installs servers outside the PATH of users. */
function listServerDirectories(): string[] {
  const postgres = '/usr/lib/postgresql';
  const versions = existsSync(postgres) ? readdirSync(postgres).reverse() : [];
  return ['/usr/sbin', ...versions.map((version) => `${postgres}/${version}/bin`)];
}

/** A loader distorts start times and memory, so the servers get one only if they need it. */
const isNative = env.RUNTIME === undefined && Boolean(Reflect.get(process.features, 'typescript'));

export const settings = {
  isQuick,
  /** Names of the scenarios to run; empty for all. */
  only: (env.ONLY ?? '').split(/[\s,]+/).filter((name) => name !== ''),
  /** Whether to benchmark Redis, Postgres, etcd and NATS as well. */
  withPeers: isOn('PEERS'),
  /** Whether `large-log` also measures a log with ten times as many messages. */
  withTenfold: isOn('TENFOLD'),
  /** Whether `throughput` runs the compiled package instead of the sources. */
  withPackage: isOn('PACKAGE'),
  /** The commit that `tags` compares logs without tags with; by default the last release without tags. */
  beforeTags: env.BEFORE_TAGS ?? '6d1e352',
  /** The command that runs the servers: node, or Bun. */
  runtime: isNative ? [process.execPath] : RUNTIME,
  path: [env.PATH, ...listServerDirectories()].join(':'),
  /** The disk scenarios write to this directory. */
  diskDirectory: env.BENCH_DIR ?? tmpdir(),
  times: isQuick ? quick : full,
  /** The number of messages in large logs. */
  messages: isQuick ? 100_000 : 1_000_000,
  /** Repetitions of measurements that do not use slices, such as startup time. */
  repeats: isQuick ? 2 : 5,
  /** A scenario that takes longer fails. */
  scenarioMs: isQuick ? 60_000 : 600_000,
} as const;
