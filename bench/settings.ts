/** The settings of a run, from environment variables. */
import { tmpdir } from 'node:os';
import { RUNTIME } from '../harness/support/runtime.ts';
import { listServerDirectories } from '../harness/support/server-directory.ts';
import { isOn } from '../harness/support/settings.ts';

const { env } = process;

/** The duration and number of slices. A slice is a short period of load on one target. */
export interface SliceTimes {
  readonly repetitions: number;
  /** Unmeasured load before each slice. */
  readonly warmUpMs: number;
  readonly measureMs: number;
  /** The load on each server in the first repetition, which only warms it up. */
  readonly firstMs: number;
}

const isQuick = isOn('QUICK');
const full: SliceTimes = { repetitions: 5, warmUpMs: 100, measureMs: 300, firstMs: 2000 };
const quick: SliceTimes = { repetitions: 3, warmUpMs: 50, measureMs: 150, firstMs: 600 };

export const settings = {
  isQuick,
  /** Names of the scenarios to run; empty for all. */
  only: (env.ONLY ?? '').split(/[\s,]+/).filter((name) => name !== ''),
  /** Limits `features` and `entities` to the rows whose label matches. A whole run has all rows. */
  rows: new RegExp((env.ONLY && env.ROWS) ?? ''),
  /** Whether to benchmark Redis, Postgres, etcd, NATS, Celery and Bun as well. */
  withPeers: isOn('PEERS'),
  /** Whether `large-log` also measures a log with ten times as many messages. */
  withTenfold: isOn('TENFOLD'),
  /** Whether `throughput` runs the compiled package instead of the sources. */
  withPackage: isOn('PACKAGE'),
  /** The command of the `bun` scenario. */
  bun: env.BUN || 'bun',
  /** The interpreter of the `python` scenario, for our client and for Celery. */
  python: env.PYTHON || 'python3',
  /** The command that runs the servers: node, or Bun. */
  runtime: env.RUNTIME === undefined ? [process.execPath] : RUNTIME,
  path: [env.PATH, ...listServerDirectories()].join(':'),
  /** The disk scenarios write to this directory. */
  diskDirectory: env.BENCH_DIR ?? tmpdir(),
  times: isQuick ? quick : full,
  /** The number of messages in large logs. */
  messages: isQuick ? 100_000 : 1_000_000,
  /** Repetitions of measurements that do not use slices, such as startup time. */
  repeats: isQuick ? 2 : 3,
  /** A scenario that takes longer fails. */
  scenarioMs: isOn('TENFOLD') ? 1_800_000 : 900_000,
} as const;
