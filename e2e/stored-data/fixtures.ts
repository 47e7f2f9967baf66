/**
 * The committed data of earlier builds. A fixture is a tar archive, compressed with Brotli, of the
 * directories that one build wrote in one scenario. Its `expected.json` has what that build served.
 * Never rewrite or delete a fixture: users still have such data.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { daysLater } from '../../harness/streams/gateway.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** The releases among the commits. */
const V0_2_0 = 'e3692d6';
const V0_3_0 = 'f08605e8';
const V0_11_0 = '8d2f9aac';
const V0_12_0 = '232046a9';

/** The commits that have a fixture, by scenario. `npm run fixtures` writes the missing ones. */
// biome-ignore format: one row for each scenario
export const FIXTURES = {
  fixed: [
    'ffd9321', 'f7bdb7e', '70c6cdc', '628d6e2', V0_2_0, '35bc2356', '27ad72c8', V0_3_0, 'c435f7b3', '0a301b3e',
    '824fb6ed', '15898f0b', '354bbfe3', '4d313e20', '37f6604b', '69595dcc', 'cca0357b', V0_11_0, V0_12_0,
  ],
  elected: ['c83d3bf', '70c6cdc', 'd255804', '6efd741', '619f9a8', V0_2_0, '54d685af', '19be1b23', V0_11_0, V0_12_0],
  rare: ['c435f7b3', '3073b719', '0a301b3e', V0_11_0, V0_12_0],
  keys: [V0_3_0],
  backup: ['1d1aace9', V0_11_0, 'b4df67c3', V0_12_0],
  restore: ['93977759', V0_11_0, V0_12_0],
  outbox: ['f212ee3e', V0_11_0, V0_12_0],
  commands: ['23b222cc', V0_11_0, V0_12_0],
  'read-model': ['3e8f631c', V0_11_0, V0_12_0],
  'lost-statement': ['67a1c23f'],
  'named-tokens': ['0e3ed70e'],
  'replaced-backup': ['04174600'],
} as const;

export type Scenario = keyof typeof FIXTURES;

const DAY_MS = 86_400_000;
const ARCHIVE_BYTES_MAX = 2 ** 26;

export interface Fixture<Expected> {
  /** A copy of the archive's content, which the test may change. */
  readonly root: string;
  readonly expected: Expected;
  readonly ageMs: number;
  /** Sets the clock of a process back by `ageMs`, so that no stored delay or lifetime has ended. */
  readonly clock: Record<string, string>;
}

export function locateFixture(scenario: Scenario, commit: string): string {
  return join(import.meta.dirname, `fixtures/${scenario}-${commit}.tar.br`);
}

export function openFixture<Expected>(
  t: TestContext,
  scenario: Scenario,
  commit: string,
): Fixture<Expected> {
  const root = newDirectory(t);
  const input = brotliDecompressSync(readFileSync(locateFixture(scenario, commit)));
  execFileSync('tar', ['-xf', '-', '-C', root], { input });
  const { writtenAt, expected } = JSON.parse(readFileSync(join(root, 'expected.json'), 'utf8'));
  const ageMs = Date.now() - Date.parse(writtenAt);
  return { root, expected, ageMs, clock: daysLater(-ageMs / DAY_MS) };
}

/** Archives `root`, without the sockets of locks and the space that a node has reserved. */
export function saveFixture(scenario: Scenario, commit: string, root: string, expected: unknown) {
  const content = { writtenAt: new Date(), expected };
  writeFileSync(join(root, 'expected.json'), JSON.stringify(content, null, 2));
  const args = ['-cf', '-', '--numeric-owner', '--exclude=*.sock', '--exclude=reserve'];
  const archive = execFileSync('tar', [...args, '-C', root, '.'], { maxBuffer: ARCHIVE_BYTES_MAX });
  const params = { [constants.BROTLI_PARAM_LGWIN]: constants.BROTLI_MAX_WINDOW_BITS };
  writeFileSync(locateFixture(scenario, commit), brotliCompressSync(archive, { params }));
}
