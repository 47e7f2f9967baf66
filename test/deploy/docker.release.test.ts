/** The Docker demo as users start it. `docker-variants.release.test.ts` has the less common ways. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { appendAndRead, clone, requiresClusterToken, skip } from './docker-clone.ts';

describe('the Docker demo', { skip }, () => {
  it('starts with `docker compose up`, and make manages the same cluster', async (t) => {
    const { shell, nodes, cwd } = await clone(t);
    await shell('docker compose up -d --wait');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    assert.match(await shell('make up'), /^Resuming the existing log with 1 message\.$/m);
    assert.equal(fs.existsSync(join(cwd, '.env')), false, 'make up generates no second token');
    const lines = (await shell('make logs')).trim().split('\n');
    const times = lines.map((line) => line.slice(0, '12:34:56.789'.length));
    assert.deepEqual(times, times.toSorted());
    assert(
      lines.some((line) => /\bdebug s1 /.test(line)),
      'the logs include debug lines of s1',
    );
    await shell('make down');
  });
});
