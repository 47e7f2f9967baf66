/** Each stored format, with the commit that introduced it, and how to recognize it in a fixture. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scenario } from './fixtures.ts';

interface Signature {
  /** A commit that wrote the format. It has a fixture, and all later commits support the format. */
  readonly commit: string;
  readonly scenario: Scenario;
  readonly file: RegExp;
  /** A string in the file; by default, the name of the format. */
  readonly text: string | undefined;
}

const LOG = /^log.*\.ndjson/;
const INDEX = /^index-.*\.bin$/;
const CONSUMERS = /^consumers\.json$/;
const DUMP = /^postgres\.sql$/;

const sign = (commit: string, scenario: Scenario, file: RegExp, text?: string): Signature => ({
  commit,
  scenario,
  file,
  text,
});

// biome-ignore format: one row for each format
export const FORMATS = {
  'replicated-log/1': sign('ffd9321', 'fixed', LOG),
  'replicated-log/1 with complete records': sign('c83d3bf', 'elected', LOG, '{"complete":true'),
  'replicated-log/2': sign('f7bdb7e', 'fixed', LOG),
  'replicated-log/2 with openMs records': sign('70c6cdc', 'fixed', LOG, '{"openMs":'),
  'replicated-log/2 with time records': sign('628d6e2', 'fixed', LOG, '{"time":'),
  'replicated-log/2 with tags': sign('35bc2356', 'fixed', LOG, '"tags":'),
  'replicated-log/2 with ~by: tags': sign('0e3ed70e', 'named-tokens', LOG, '~by:shop'),
  'replicated-log-index/1': sign('35bc2356', 'fixed', INDEX),
  'replicated-log-index/2': sign('c435f7b3', 'fixed', INDEX),
  'replicated-log-lookup/1': sign('c435f7b3', 'rare', /^lookup-\d+\.bin$/),
  'replicated-log-scrub/1': sign('3073b719', 'rare', /^scrub\.json$/),
  'replicated-log-checkpoint/1': sign('0a301b3e', 'fixed', /^checkpoint\.json$/),
  members: sign('70c6cdc', 'elected', /^members$/, 'a='),
  'replicated-log-members/1': sign('d255804', 'elected', /^members\.json$/),
  'replicated-log-consumers/1': sign('27ad72c8', 'fixed', CONSUMERS),
  'replicated-log-consumers/1 with due': sign('824fb6ed', 'fixed', CONSUMERS, '"due":['),
  'replicated-log-consumers/2': sign('15898f0b', 'fixed', CONSUMERS),
  'replicated-log-consumers/2 with filterChanges': sign('354bbfe3', 'fixed', CONSUMERS, '"filterChanges":1'),
  'replicated-log-consumers/2 with round': sign('354bbfe3', 'fixed', CONSUMERS, '"round":1'),
  'replicated-log-consumers/2 with replayed': sign('37f6604b', 'fixed', CONSUMERS, '"orderKeyHash":'),
  'replicated-log-consumers/2 with tagsAtPause': sign('69595dcc', 'fixed', CONSUMERS, '"tagsAtPause":'),
  'replicated-log-consumers/3': sign('cca0357b', 'fixed', CONSUMERS),
  'replicated-log-consumers-patch/1': sign('0a301b3e', 'rare', /^consumers\.patch\.json$/),
  backup: sign('1d1aace9', 'backup', LOG, 'replicated-log/2'),
  'replicated-log-backup/1': sign('b4df67c3', 'backup', /^is-backup$/),
  'replicated-log-replacements/1': sign('04174600', 'replaced-backup', /^replacements\.json$/),
  'restored backup': sign('93977759', 'restore', LOG, '{"complete":true'),
  'streams/1': sign('6efd741', 'elected', LOG, '"message":"streams/1'),
  'streams/2': sign('619f9a8', 'elected', LOG, '"message":"streams/2'),
  'streams/3': sign('54d685af', 'elected', LOG, '"message":"streams/3'),
  'streams/4': sign('19be1b23', 'elected', LOG, '"message":"streams/4'),
  'outbox tables 1': sign('f212ee3e', 'outbox', DUMP, 'CREATE TABLE public.outbox_relay'),
  'command ids': sign('23b222cc', 'commands', LOG, '"tags":'),
  'read model checkpoints 1': sign('3e8f631c', 'read-model', DUMP, 'CREATE TABLE public.read_models'),
  'read model checkpoints 1 with lost': sign('67a1c23f', 'lost-statement', DUMP, 'lost 4 '),
};

export type Format = keyof typeof FORMATS;

/** The paths of the files that have this format, in a directory or below it. */
export function findFiles(directory: string, format: Format): string[] {
  const { file, text = format } = FORMATS[format];
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && file.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => readFileSync(path).includes(text));
}
