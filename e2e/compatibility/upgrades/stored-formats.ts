/** Recognizes each stored format, so that no test passes on a directory that lacks its format. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Format, supports } from '../../../harness/releases/history.ts';

/** The tests of `old-data.slow.ts`. */
export type Scenario = 'fixed' | 'elected' | 'rare' | 'backup' | 'restore';

/** The other `old-*.slow.ts` files check the formats that the libraries write. */
type FileFormat = Exclude<
  Format,
  `outbox tables ${number}` | 'command ids' | `read model checkpoints ${number}`
>;

interface Signature {
  /** The test that writes the format. */
  readonly scenario: Scenario;
  readonly file: RegExp;
  /** A string in the file; by default, the name of the format. */
  readonly text?: string;
  /** The format that later versions write instead. */
  readonly until?: Format;
}

const LOG = /^log.*\.ndjson/;
const INDEX = /^index-.*\.bin$/;
const CONSUMERS = /^consumers\.json$/;

const SIGNATURES: Readonly<Record<FileFormat, Signature>> = {
  'replicated-log/1': { scenario: 'fixed', file: LOG, until: 'replicated-log/2' },
  'replicated-log/1 with complete records': {
    scenario: 'elected',
    file: LOG,
    text: '{"complete":true',
    until: 'replicated-log/2',
  },
  'replicated-log/2': { scenario: 'fixed', file: LOG },
  'replicated-log/2 with openMs records': { scenario: 'fixed', file: LOG, text: '{"openMs":' },
  'replicated-log/2 with time records': { scenario: 'fixed', file: LOG, text: '{"time":' },
  'replicated-log/2 with tags': { scenario: 'fixed', file: LOG, text: '"tags":' },
  'replicated-log-index/1': { scenario: 'fixed', file: INDEX, until: 'replicated-log-index/2' },
  'replicated-log-index/2': { scenario: 'fixed', file: INDEX },
  'replicated-log-lookup/1': { scenario: 'rare', file: /^lookup-\d+\.bin$/ },
  'replicated-log-scrub/1': { scenario: 'rare', file: /^scrub\.json$/ },
  'replicated-log-checkpoint/1': { scenario: 'fixed', file: /^checkpoint\.json$/ },
  members: {
    scenario: 'elected',
    file: /^members$/,
    text: 'a=',
    until: 'replicated-log-members/1',
  },
  'replicated-log-members/1': { scenario: 'elected', file: /^members\.json$/ },
  'replicated-log-consumers/1': {
    scenario: 'fixed',
    file: CONSUMERS,
    until: 'replicated-log-consumers/2',
  },
  'replicated-log-consumers/1 with due': { scenario: 'fixed', file: CONSUMERS, text: '"due":[' },
  'replicated-log-consumers/2': {
    scenario: 'fixed',
    file: CONSUMERS,
    until: 'replicated-log-consumers/3',
  },
  'replicated-log-consumers/2 with filterChanges': {
    scenario: 'fixed',
    file: CONSUMERS,
    text: '"filterChanges":1',
  },
  'replicated-log-consumers/2 with round': {
    scenario: 'fixed',
    file: CONSUMERS,
    text: '"round":1',
  },
  'replicated-log-consumers/2 with replayed': {
    scenario: 'fixed',
    file: CONSUMERS,
    text: '"orderKeyHash":',
  },
  'replicated-log-consumers/2 with tagsAtPause': {
    scenario: 'fixed',
    file: CONSUMERS,
    text: '"tagsAtPause":',
  },
  'replicated-log-consumers/3': { scenario: 'fixed', file: CONSUMERS },
  'replicated-log-consumers-patch/1': { scenario: 'rare', file: /^consumers\.patch\.json$/ },
  backup: { scenario: 'backup', file: LOG, text: 'replicated-log/2' },
  'restored backup': { scenario: 'restore', file: LOG, text: '{"complete":true' },
  'streams/1': { scenario: 'elected', file: LOG, text: '"message":"streams/1', until: 'streams/2' },
  'streams/2': { scenario: 'elected', file: LOG, text: '"message":"streams/2' },
  'streams/3': { scenario: 'elected', file: LOG, text: '"message":"streams/3' },
  'streams/4': { scenario: 'elected', file: LOG, text: '"message":"streams/4' },
};

export function listFormats(scenario: Scenario): FileFormat[] {
  const formats = Object.keys(SIGNATURES) as FileFormat[];
  return formats.filter((format) => SIGNATURES[format].scenario === scenario);
}

/** The paths of the files in a directory that have this format. */
export function findFiles(directory: string, format: FileFormat): string[] {
  const { file, text = format } = SIGNATURES[format];
  const names = readdirSync(directory).filter((name) => file.test(name));
  return names
    .map((name) => join(directory, name))
    .filter((path) => readFileSync(path).includes(text));
}

/** Asserts that a directory has every format that this commit writes in this scenario. */
export function assertFormats(directory: string, revision: string, scenario: Scenario): void {
  for (const format of listFormats(scenario)) {
    const { until } = SIGNATURES[format];
    if (!supports(revision, format) || (until !== undefined && supports(revision, until))) continue;
    assert(findFiles(directory, format).length > 0, `${revision} has not written ${format}`);
  }
}
