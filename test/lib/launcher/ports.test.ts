import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../harness/support/range.ts';
import { Ports, reservePorts } from '../../../src/lib/launcher/ports.ts';

describe('the port allocator', () => {
  it('never returns a port twice, even across allocators and before it is bound', async () => {
    const processes = [new Ports(), new Ports()];
    const given = processes.map((ports) => Promise.all(range(1, 400).map(() => ports.take(1))));
    assert.equal(new Set((await Promise.all(given)).flat()).size, 800);
  });

  it('returns ranges of consecutive ports that do not overlap', async () => {
    const ports = new Ports();
    const firsts = await Promise.all(range(1, 40).map(() => ports.take(7)));
    const all = firsts.flatMap((first) => range(first, first + 6));
    assert.equal(new Set(all).size, 280);
  });

  it('reserves more ranges in turn than there are blocks, if each is released', async () => {
    const kept = await reservePorts(3);
    for (const _ of range(1, 500)) {
      const { first, release } = await reservePorts(3);
      assert(Math.abs(first - kept.first) >= 3);
      release();
    }
    kept.release();
  });
});
