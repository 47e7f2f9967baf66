/** Checks that what users copy keeps every event. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { it } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import { PAGES, ROOT, textOf } from '../../harness/manual/pages.ts';

const DELETING_SETTING = /RETAIN_\w+(?:=|: |,?\s+value: )"?[1-9]|--trim\b/;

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
