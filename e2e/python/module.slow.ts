/** The names and settings of the Python package. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { PACKAGES, PYTHON, skip } from '../../harness/python/support.ts';
import { accept, fakeNode } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const TYPES = textOf('docs/reference/python.md').split('## Types')[1]?.split('\n## ')[0] ?? '';
const DOCUMENTED_NAMES = [
  ...'Log Cancelled ConflictError PermanentError Snooze WAIT_S TAIL_IDLE_S WRONG_NODE'.split(' '),
  ...(TYPES.match(/(?<=`)[A-Z]\w+(?=`)/g) ?? []),
];

const run = (t: TestContext, program: string, url = '') => {
  const begin = `import replicated_log as module\nurl = "${url}"\n`;
  return new CommandRun(t, [PYTHON, '-c', begin + program], { PYTHONPATH: PACKAGES }).succeeded();
};

describe('the Python module replicated_log', { skip, concurrency: 2 }, () => {
  for (const unknown of ['urlopen', 'wait_s']) {
    it(`raises AttributeError for a read or an assignment of ${unknown}`, async (t) => {
      const program = `
for statement in "module.${unknown} = 1", "module.${unknown}":
    try: exec(statement)
    except AttributeError as error: print(error)`;
      assert.deepEqual((await run(t, program)).trim().split('\n'), [
        `module 'replicated_log' has no setting '${unknown}'; its settings are WAIT_S, TAIL_IDLE_S and WRONG_NODE`,
        `module 'replicated_log' has no attribute '${unknown}'`,
      ]);
    });
  }

  it('applies an assignment and a mock of a setting', async (t) => {
    const node = await fakeNode(t, accept);
    const program = `
from unittest import mock
module.WAIT_S = 10
with mock.patch("replicated_log.WAIT_S", 20): module.Log(url).append("a")
module.Log(url).append("b")`;
    await run(t, program, node.url);
    assert.deepEqual(
      node.seen.map(({ headers }) => headers.prefer),
      ['wait=20', 'wait=10'],
    );
  });

  it('lets a test replace, delete and restore a class', async (t) => {
    const program = `
from unittest import mock
with mock.patch("replicated_log.Log", "fake"): print(module.Log)
Log = module.Log
del module.Log
module.Log = Log
print(module.Log.__name__)`;
    assert.equal(await run(t, program), 'fake\nLog\n');
  });

  it('keeps its clients and its check of assignments after a reload', async (t) => {
    const program = `
import importlib, threading
log, stop = module.Log(url), threading.Event()
importlib.reload(module)
module.WAIT_S = 10
log.append("a")
log.consume("jobs", lambda _: stop.set() or {"message": "b", "tags": []}, stop=stop)
try: module.wait_s = 1
except AttributeError: print(log.read())`;
    assert.equal(await run(t, program, (await startRecovered(t, [])).url), "['a', 'b']\n");
  });

  it('can be pickled, as with a function for a process pool', async (t) => {
    const program = 'import pickle\nprint(pickle.loads(pickle.dumps(module)) is module)';
    assert.equal(await run(t, program), 'True\n');
  });

  it('gives a star import exactly the documented names', async (t) => {
    const program = `
names = {}
exec("from replicated_log import *", names)
print(*sorted(names.keys() - {"__builtins__"}), end="")`;
    assert.deepEqual((await run(t, program)).split(' '), DOCUMENTED_NAMES.toSorted());
  });

  it('attributes a nack to the program', async (t) => {
    const program = `
import threading
log, stop = module.Log(url), threading.Event()
log.append("a")
log.consume("jobs", lambda _: stop.set() or log.read(tags="a"), stop=stop)
print(log.message_status("jobs", 1)["error"])`;
    const output = await run(t, program, (await startRecovered(t, [])).url);
    assert.match(output, /^ValueError: .*; at <lambda> \(<string>:/);
  });
});
