/** The time that the reset dialog shows is the time that the node uses. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';
import { parseTime } from '../../../src/lib/protocol/encoding/parse-time.ts';

const NOW = Date.parse('2026-12-24T23:10:00Z');
const AGES = ['10m', '-10m', '1h30m', '1.5 hours', '1 day', '2 days ago', '3w', '9999w'];
const UNIX_TIMES = ['1798000000', '@1798000000.5', '1798000000123'];
const LOCAL_TIMES = [
  '9:05',
  '23:59:30',
  'today',
  'yesterday',
  'yesterday 17:30',
  '2026-11',
  '2026-12-01',
];
const ZONES = ['Z', ' UTC', ' +05:30', ' -0800'];

describe('a time typed in the web UI', () => {
  it('resolves as it does on a node', async () => {
    const load = openPage({});
    const { resolveTypedTime } = await load('data/typed-time.js');
    const { addTimeZone } = await load('views/format.js');
    const zoned = [...LOCAL_TIMES, '2026-12-01T08:00:00.250'].flatMap((time) =>
      ZONES.map((zone) => time + zone),
    );
    const typed = [...AGES, ...UNIX_TIMES, ...LOCAL_TIMES].map(addTimeZone);
    for (const text of [...typed, ...zoned])
      assert.equal(resolveTypedTime(text, NOW), parseTime(text, 'Z', NOW)?.time, text);
  });
});
