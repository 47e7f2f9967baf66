/** Programs that extend the Python client, or import all of its names. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../../harness/python/support.ts';
import {
  missingHistory,
  RELEASES,
  releasedPaths,
  releasedText,
} from '../../../harness/releases/history.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { startRecovered } from '../../../harness/support/nodes/local.ts';

describe('a subclass of Log that overrides append', { skip, concurrency: true }, () => {
  /** Handles one message with a subclass that has this method, and prints the results with `tag`. */
  async function consumeWith(t: TestContext, method: string, tag: string): Promise<string> {
    const program = `
class Encoding(Log):${method}
stop = threading.Event()
Log(*nodes).append("a", tags=["job"])
Encoding(*nodes).consume("jobs", lambda _: stop.set() or {"message": "b", "tags": ["done"]}, tags=["job"], stop=stop)
print(Log(*nodes).read(tags=["${tag}"]))`;
    return python(t, [await startRecovered(t, [])], program).succeeded();
  }

  for (const parameters of ['key=None, *, timeout=None', 'key=None', 'key, /']) {
    it(`gets the results of handlers in append(message, ${parameters}, **terms)`, async (t) => {
      const method = `
    def append(self, message, ${parameters}, **terms):
        assert key and terms == {"tags": ["done"], "w": "majority"}
        return super().append(message.upper(), key, **{**terms, "tags": ["encoded"]})`;
      assert.equal(await consumeWith(t, method, 'encoded'), "['B']\n");
    });
  }

  it('has its results stored directly if the method takes no key', async (t) => {
    const method = `
    def append(self, message): return super().append(message.upper())`;
    assert.equal(await consumeWith(t, method, 'done'), "['b']\n");
  });
});

describe('from log import *', { skip, concurrency: true }, () => {
  it("keeps the program's own datetime, signal, Entry and POLL_S", async (t) => {
    const program = `
import datetime
from signal import signal
Entry, POLL_S, Log = "own", 60, None
from log import *
print(type(datetime).__name__, callable(signal), Entry, POLL_S, Log.__name__)`;
    assert.equal(await python(t, [], program).succeeded(), 'module True own 60 Log\n');
  });

  it('provides every name that a release has provided', { skip: missingHistory }, async (t) => {
    const folder = newDirectory(t);
    for (const release of RELEASES) {
      const module = `log_${release.replaceAll(/\W/g, '_')}`;
      for (const path of releasedPaths(release, '/log.py'))
        writeFileSync(join(folder, `${module}.py`), releasedText(release, path));
    }
    const program = `
sys.path.append(os.environ["RELEASED"])
old, new = {}, {}
for file in os.listdir(sys.path[-1]): exec(f"from {file[:-3]} import *", old)
exec("from log import *", new)
print("timedelta" in old, sorted(old.keys() - new.keys()))`;
    assert.equal(await python(t, [], program, { RELEASED: folder }).succeeded(), 'True []\n');
  });
});
