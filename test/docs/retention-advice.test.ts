/** Checks that what users copy keeps every event, and that advice to trim names its condition. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { it } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import { PAGES, ROOT, textOf } from '../../harness/manual/pages.ts';

const DELETING_SETTING = /RETAIN_\w+(?:=|: |,?\s+value: )"?[1-9]|--trim\b/;
const TRIM_ADVICE =
  /\b(?:or|and|can) trim (?:the log|it|past)\b|\b(?:set|lower) `?RETAIN_|\bretain less/i;

const listFiles = (directory: string, pattern: RegExp) =>
  readdirSync(ROOT + directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => `${directory}/${name}`);

it('no manifest sets a retention or trims a backup', () => {
  const manifests = listFiles('deploy', /\.(?:ya?ml|sh)$/);
  for (const file of [...manifests, 'docker-compose.yml', 'docker-compose.failover.yml'])
    assert.doesNotMatch(textOf(file), DELETING_SETTING, file);
});

it('no code block of the manual sets a retention or trims a backup', () => {
  for (const page of PAGES) {
    const fenced = textOf(page).match(/```.*?```/gs) ?? [];
    for (const code of [...fenced, ...examplesOf(textOf(page)).map(({ text }) => text)])
      assert.doesNotMatch(code, DELETING_SETTING, page);
  }
});

it('runbooks and messages advise a trim for a log that has only jobs', () => {
  const sentences = listFiles('docs/operate', /\.md$/).flatMap((page) =>
    textOf(page).split(/\.\s/),
  );
  const lines = listFiles('src', /\.[jt]s$/).flatMap((file) => textOf(file).split('\n'));
  const code = lines.filter((line) => !/^\s*[/*]/.test(line));
  const advice = [...sentences, ...code].filter((text) => TRIM_ADVICE.test(text));
  assert.deepEqual(
    advice.filter((text) => !/only[\s_]jobs/i.test(text)),
    [],
  );
});
