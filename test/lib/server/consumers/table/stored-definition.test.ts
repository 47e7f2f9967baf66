import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { consumerOf } from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  DEFAULT_SETTINGS,
  SETTING_NAMES,
  SETTINGS,
  type SettingRule,
  sortFilter,
} from '../../../../../src/lib/protocol/consumers/settings.ts';
import { isStoredSettings } from '../../../../../src/lib/server/consumers/table/stored-definition.ts';

/** Released versions reject any other settings in these formats, so a new setting needs a new feature. */
const FORMAT_1 =
  '{"tags":null,"from":null,"orderBy":null,"ackTimeoutMs":30000,"maxAttempts":5,"maxInFlight":1000,"holdRetention":false}';
const FORMAT_2 = `${FORMAT_1.slice(0, -1)},"delayMs":0,"retryMs":1000}`;

function chooseOtherValue(rule: SettingRule) {
  if (rule.kind === 'integer') return rule.range[1];
  return { filter: sortFilter([['b'], ['a']]), start: 'end', prefix: 'a:', flag: !rule.default }[
    rule.kind
  ];
}

describe('the stored settings of a consumer', () => {
  it('have the bytes of the released formats', () => {
    const harness = consumerOf(0);
    const readStored = () => JSON.stringify(harness.store.restored?.consumers[0]?.settings);
    assert.equal(readStored(), FORMAT_1);
    harness.setPaused(true).restart();
    assert.equal(readStored(), FORMAT_2);
    harness.setPaused(false);
    assert.equal(readStored(), FORMAT_1);
    assert.deepEqual(harness.restart().consumer.state.settings, DEFAULT_SETTINGS);
  });

  for (const name of SETTING_NAMES) {
    it(`keep ${name}, and are complete after a restart`, () => {
      const needed = name === 'maxPerKeyPerMinute' && { orderBy: 'a:' };
      const settings = { ...needed, [name]: chooseOtherValue(SETTINGS[name]) };
      const { store, consumer } = consumerOf(0, settings).restart();
      assert.ok(isStoredSettings(store.restored?.consumers[0]?.settings));
      assert.deepEqual(consumer.state.settings, { ...DEFAULT_SETTINGS, ...settings });
      assert.ok(consumer.state.features.includes(SETTINGS[name].feature));
    });

    it(`are invalid with a missing or wrong ${name}`, () => {
      for (const value of [undefined, -1, 1.5, 2 ** 53, 'a b', [], [[]], [[1]], ['a']])
        assert.ok(!isStoredSettings({ ...DEFAULT_SETTINGS, [name]: value }), String(value));
    });
  }

  it('are invalid with an unknown setting, or without any', () => {
    for (const value of [{ ...DEFAULT_SETTINGS, priority: 1 }, {}, null, 'text'])
      assert.ok(!isStoredSettings(value));
  });
});
