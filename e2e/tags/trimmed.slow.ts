/** A unique tag after a trim, in the command and in Python. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

/** A node whose only message with the tag `ann` is trimmed. */
async function startTrimmed(t: TestContext) {
  const node = await startRecovered(t, []);
  const log = clientOf([node]);
  await log.append(['ann', 'job'], { tags: [['ann'], ['job']] });
  await log.trim(2);
  return node;
}

describe('append on a trimmed log', { concurrency: 2 }, () => {
  for (const [flags, exitCode, text] of [
    ['--unless ann', 64, /--unless needs --after/],
    ['--allow-trimmed', 64, /needs --unless/],
    ['--unless ann --after 0 --allow-trimmed', 64, /excludes --after/],
    ['--unless ann --after 0', 1, /trimmed before seq 2.*--allow-trimmed/s],
    ['--unless ann --allow-trimmed', 0, /^$/],
    ['--unless job --allow-trimmed', 73, /seq 2 matches/],
  ] as const)
    it(`exits with ${exitCode} for ${flags}`, async (t) => {
      const line = ['append', ...flags.split(' '), 'x'];
      const { code, errors } = await runCommand(t, [await startTrimmed(t)], line).ended;
      assert.equal(code, exitCode);
      assert.match(errors, text);
    });
});

describe("Python's unless on a trimmed log", { skip, concurrency: 2 }, () => {
  for (const [unless, expected] of [
    ['{"tags": ["ann"]}', 'TypeError'],
    ['{"tags": ["ann"], "after": None}', 'TypeError'],
    ['{"tags": ["ann"], "after": 0, "allowTrimmed": True}', 'TypeError'],
    ['{"tags": ["ann"], "after": 0}', 'HTTPError 410 2'],
    ['{"tags": ["ann"], "allowTrimmed": True}', '3'],
    ['{"tags": ["job"], "allowTrimmed": True}', 'ConflictError 412 None'],
  ])
    it(`gives ${expected} for ${unless}`, async (t) => {
      const program = `
import json
from urllib.error import HTTPError
try: print(Log(*nodes).append("x", unless=${unless})["seq"])
except HTTPError as error: print(type(error).__name__, error.code, json.load(error).get("start"))
except TypeError: print("TypeError")`;
      const output = await python(t, [await startTrimmed(t)], program).succeeded();
      assert.equal(output.trim(), expected);
    });

  for (const [unless, error] of [
    ['{"tags": ["ann"]}', /unless needs exactly/],
    ['{"tags": ["ann"], "after": 0}', /trimmed before seq 2/],
  ] as const)
    it(`fails a result with ${unless}`, async (t) => {
      const node = await startTrimmed(t);
      const program = `
import threading
stop = threading.Event()
def handle(entry):
    stop.set()
    return {"message": "x", "tags": ["ann"], "unless": ${unless}}
Log(*nodes).consume("c", handle, stop=stop, tags=["job"], maxAttempts=1)`;
      await python(t, [node], program).succeeded();
      assert.match((await clientOf([node]).deadLetters('c'))[0]?.error ?? '', error);
    });
});
