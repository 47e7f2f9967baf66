/** What the Python worker gives each handler, and reports between handlers. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { deliver, scriptedNode } from '../../harness/sdk/client/consume/fake-node.ts';
import { json } from '../../harness/sdk/client/support.ts';

/** Prints the tenant with which each of two handlers starts. */
const PROGRAM = `
from contextvars import ContextVar
tenant, stop = ContextVar("tenant"), threading.Event()
tenant.set("caller")
def handle(entry):
    print(tenant.get())
    tenant.set("ann")
    if entry["seq"] == 2:
        stop.set()
Log(*nodes).consume("jobs", handle, stop=stop, holdRetention=False)`;

it("each Python handler starts with its caller's context variables", { skip }, async (t) => {
  const node = await scriptedNode(t, { fetches: [deliver([1]), deliver([2])] });
  assert.equal(await python(t, [node], PROGRAM).succeeded(), 'caller\ncaller\n');
});

it('a Python worker warns about a limit of pending messages', { skip }, async (t) => {
  const report = { messages: [], expired: [], warning: 'too many snoozes' };
  const node = await scriptedNode(t, { fetches: [(res) => json(res, 200, report), deliver([2])] });
  const run = python(t, [node], PROGRAM);
  await run.succeeded();
  assert.match(run.errors, /consumer jobs: too many snoozes/);
});
