/**
 * The table of starts. A row is a way to start a cluster, and a column is a change of the settings
 * that selects another log. With a message stored, each cell must serve it, refuse to start, or
 * print a command that serves it.
 */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Ended } from '../../../harness/support/command.ts';

export const SOURCES = ['the command line', 'the environment', '.env'] as const;
export type Source = (typeof SOURCES)[number];
export type Settings = Readonly<Record<string, string>>;

export interface Column {
  readonly variable: 'FAILOVER' | 'DATA_DIR' | 'PORT_BASE';
  /** Whether the second start has the variable. The first start has it otherwise. */
  readonly isOn: boolean;
  /** Whether the first cluster is still running at the second start. */
  readonly isRunning: boolean;
  /** The environment of both starts. */
  readonly kept?: Settings;
}

/** A cluster of one row, in a checkout of its own. */
export interface Deployment {
  /** A free port for `PORT_BASE`. */
  readonly otherPort: number;
  start(settings: Settings, source: Source, kept: Settings): Promise<Ended>;
  stop(): Promise<void>;
  /** Runs a command that a warning has printed, with the settings of the last start in place. */
  follow(command: string): Promise<Ended>;
  append(message: string): Promise<void>;
  read(): Promise<string[]>;
}

export interface Row {
  create(t: TestContext): Promise<Deployment>;
  /** False for a cell in which the first start stores nothing, or that cannot be typed. */
  hasCell?(column: Column, source: Source): boolean;
}

const ON_DISK = { DATA_DIR: 'data' };
const FAILOVER = { FAILOVER: '1' };
/** A running cluster has its log in memory where possible, because that is the easiest to lose. */
const COLUMNS: readonly Column[] = [
  { variable: 'FAILOVER', isOn: true, isRunning: true },
  { variable: 'FAILOVER', isOn: false, isRunning: true },
  { variable: 'FAILOVER', isOn: true, isRunning: false, kept: ON_DISK },
  { variable: 'FAILOVER', isOn: false, isRunning: false, kept: ON_DISK },
  { variable: 'DATA_DIR', isOn: true, isRunning: true },
  { variable: 'DATA_DIR', isOn: false, isRunning: true },
  { variable: 'DATA_DIR', isOn: true, isRunning: false, kept: FAILOVER },
  { variable: 'DATA_DIR', isOn: false, isRunning: false },
  { variable: 'PORT_BASE', isOn: true, isRunning: true },
  { variable: 'PORT_BASE', isOn: false, isRunning: true },
  { variable: 'PORT_BASE', isOn: true, isRunning: false, kept: FAILOVER },
  { variable: 'PORT_BASE', isOn: false, isRunning: false, kept: ON_DISK },
];

/** Defines the tests of a row. A sample has every column once, with the sources in turn. */
export function testRow(row: Row, { isSample }: { readonly isSample: boolean }): void {
  for (const [index, column] of COLUMNS.entries()) {
    const sources = SOURCES.filter((source) => row.hasCell?.(column, source) ?? true);
    for (const source of sources) {
      if (isSample && source !== sources[index % sources.length]) continue;
      const { variable, isOn, isRunning } = column;
      const change = `${variable} is ${isOn ? 'added to' : 'removed from'} ${source}`;
      it(`keeps the log of a ${isRunning ? 'running' : 'stopped'} cluster if ${change}`, async (t) => {
        await checkCell(await row.create(t), column, source);
      });
    }
  }
}

async function checkCell(deployment: Deployment, column: Column, source: Source): Promise<void> {
  const { variable, isOn, isRunning, kept = {} } = column;
  const values = { ...ON_DISK, ...FAILOVER, PORT_BASE: String(deployment.otherPort) };
  const on = { [variable]: values[variable] };
  const first = await deployment.start(isOn ? {} : on, source, kept);
  assertSucceeded(first);
  assert.doesNotMatch(first.errors, /does not use/);
  await deployment.append('Kept');
  if (!isRunning) await deployment.stop();

  const { code, errors } = await deployment.start(isOn ? on : {}, source, kept);
  if (code !== 0) {
    assert(isRunning, errors);
    assert.match(errors, /is (already running|deployed)|deployed cluster/);
    assert.match(errors, /make (swarm-)?down/);
  } else if (!(await deployment.read()).includes('Kept')) {
    const [, command] =
      /does not use the log in .*[Tt]o serve [\w ]+: (.+)/.exec(errors) ??
      assert.fail(`the log is neither served nor named:\n${errors}`);
    assertSucceeded(await deployment.follow(command as string));
  }
  assert.deepEqual(await deployment.read(), ['Kept']);
}

export function assertSucceeded({ code, output, errors }: Ended): void {
  assert.equal(code, 0, output + errors);
}
