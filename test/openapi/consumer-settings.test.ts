import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { SETTING_NAMES, SETTINGS } from '../../src/lib/protocol/consumers/settings.ts';

const { schemas } = JSON.parse(textOf('src/lib/server/api/openapi.json')).components;

it('describes every consumer setting, with its range, in the request and in the status', () => {
  const { properties } = schemas.ConsumerSettings;
  assert.deepEqual(Object.keys(properties), SETTING_NAMES);
  for (const [name, rule] of Object.entries(SETTINGS)) {
    assert.ok(name in schemas.Consumer.properties, name);
    const { minimum, maximum } = properties[name];
    if (rule.kind === 'integer') assert.deepEqual([minimum, maximum], rule.range, name);
  }
});
