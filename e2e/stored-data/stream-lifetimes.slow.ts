/** Streams that were stored with a default lifetime of a week are kept, whether the gateway keeps that lifetime or changes it. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { daysLater, senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { messages } from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { openFixture } from './fixtures.ts';
import type { StoredMembers } from './members.ts';

const DAY_MS = 86_400_000;

for (const [flags, lifetimeMs] of [
  ['--lifetime=7d', 7 * DAY_MS],
  ['--renew-lifetimes', 0],
] as const) {
  it(`a gateway with ${flags} serves the streams of 0.11.0 a month later, except those with a TTL`, async (t) => {
    const { root, ageMs, expected } = openFixture<StoredMembers>(t, 'elected', '8d2f9aac');
    const clock = daysLater(30 - ageMs / DAY_MS);
    const DATA_DIR = newDirectory(t);
    await runCommand(t, [], ['restore', join(root, `${expected.voters[0]}`), DATA_DIR]).succeeded();
    const master = await processes.startMaster(t, [], { DATA_DIR, ...clock });
    const send = senderTo(await startGateway(t, [master], [flags], clock));
    for (const folder of ['/in-snapshot', '/after-snapshot']) {
      assert.equal((await send('GET', `${folder}/closed`)).text, 'abz');
      assert.equal((await send('GET', `${folder}/bytes`)).summary, '404 no-stream');
    }
    const renewal = (await messages(master)).findLast((text) => text.includes('"op":"renew"'));
    assert.match(`${renewal}`, new RegExp(`"lifetimeMs":${lifetimeMs}\\b`));
  });
}
