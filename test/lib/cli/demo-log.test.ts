/** The merged log output of the demo nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { waitFor } from '../../../harness/support/wait.ts';
import { DemoLog } from '../../../src/lib/cli/demo-log.ts';

/**
 * The output for these lines, keyed by node. Each is written once before and once after printing
 * begins.
 */
async function printed(lines: Record<string, string>, early: string[] = []) {
  let text = '';
  const log = new DemoLog(Object.keys(lines), (more) => {
    text += more;
  });
  const write = (when: string) => {
    for (const [name, line] of Object.entries(lines)) log.add(name, `${line}  ${when}`);
  };
  write('before');
  log.begin(early);
  write('after');
  const count = Object.keys(lines).length;
  await waitFor('the last lines', () => text.match(/after\n/g)?.length === count);
  return text;
}

describe('the demo log', () => {
  const lines = {
    master: '10:00:00.002 debug master  acked',
    s1: '10:00:00.001 debug s1  frame',
  };

  it('aligns the node names and sorts the lines by time', async () => {
    const text = await printed(lines);
    assert.equal(
      text,
      '10:00:00.001 debug s1      frame  after\n10:00:00.002 debug master  acked  after\n',
    );
  });

  it('prints the buffered startup lines of only the selected node', async () => {
    const text = await printed(lines, ['s1']);
    assert.deepEqual(text.match(/\w+ +before/g), ['frame  before']);
  });

  it('leaves JSON lines unchanged', async () => {
    const json = {
      s1: '{"time":"2026-01-01T10:00:00.002Z","node":"s1"}',
      s2: '{"time":"2026-01-01T10:00:00.001Z","node":"s2"}',
    };
    const text = await printed(json);
    assert.equal(text, `${json.s2}  after\n${json.s1}  after\n`);
  });
});
