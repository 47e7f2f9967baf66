/** A worker's results, in subclasses of the Python client that override `append`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

/** These get the result, and store it in upper case. */
const CALLED = [
  'def append(self, *a, **k): return super().append(a[0].upper(), *a[1:], **k)',
  'def append(self, m, *rest, **t): return super().append(m.upper(), *rest, **t)',
  'def append(self, m, k=None, **t): return super().append(m.upper(), k, **t)',
  'def append(self, m, key, w, **t): return super().append(m.upper(), key, w=w, **t)',
  'def append(self, m, key=None, **t): return super().append(m.upper(), key, w=3, **t)',
  'def append(self, m, key=None, **t): return super().append(m.upper(), f"app:{key}", tags=t["tags"])',
  'def append(self, m, key=None, **t): return pool.submit(lambda: time.sleep(0.1) or Log.append(self, m.upper(), key, **t))',
];

const BYPASSED = [
  'async def append(self, *args, **t): raise AssertionError',
  'def append(self, *args, **t): return asyncio.sleep(0)',
  'def append(self, topic, text, **t): return super().append(text, **{**t, "tags": [topic]})',
  'def append(self, kind, fields, **t): return super().append(json.dumps({**fields}), **t)',
  'def append(self, m, *labels, **t): return super().append(m.upper(), tags=list(labels))',
  'def append(self, m, *topics, **t): raise KeyError(topics[0])',
  'def append(self, m, a=None, **t): return super().append(m.upper(), **t)',
  'def append(self, m, *tags, **t): return super().append(m, **{"tags": list(tags), **t})',
  'def append(self, m, routing_key=None, **t): return super().append(m, **t)',
  'def append(self, m, key=None, **t): return super().append(m, key, tags=["app"], **t)',
  'def append(self, topic, *args, **t): return super().append(*args, **t)',
  'def append(self, *texts, **t): return super().append(list(texts), **t)',
  'def append(self, *texts, **t): return [Log.append(self, text, **t) for text in texts]',
  'async def append(self, *args, **t): yield',
];

/** Prints what two deliveries of one job have stored, for each override. */
const PROGRAM = `
import asyncio, concurrent.futures, time
pool = concurrent.futures.ThreadPoolExecutor()
log = Log(*nodes)
log.append("job", tags=["job"], w=2)
stored = {}
for index, method in enumerate(json.loads(os.environ["METHODS"])):
    exec(f"class Sub(Log):\\n    {method}")
    before = len(log.read())
    for _ in range(2):
        stop = threading.Event()
        Sub(*nodes).consume(f"c{index}", lambda _: stop.set() or {"message": "b", "tags": ["done"]}, tags=["job"], stop=stop)
        log.reset_consumer(f"c{index}", from_=1)
    stored[method] = log.read()[before:]
print(json.dumps(stored))`;

for (const [behaviour, methods, stored, warning] of [
  ['passes through an override that forwards the key', CALLED, ['B'], /^$/],
  ['bypasses an override that cannot take it', BYPASSED, ['b'], /^$/],
  [
    'is a failed attempt if its override raises',
    ['key=None', '*args', '*a', '*rest'].map(
      (second) => `def append(self, m, ${second}, **t): raise TypeError("cannot encrypt")`,
    ),
    [],
    /cannot encrypt/,
  ],
  [
    'passes through an override that first appends an audit record',
    ['*args', '*a', '*rest', '*extra_args'].map(
      (rest) =>
        `def append(self, m, ${rest}, **t): super().append("audit", w=2); return super().append(m.upper(), ${rest}, **t)`,
    ),
    ['audit', 'B', 'audit'],
    /^$/,
  ],
] as const) {
  it(`a result ${behaviour}`, { skip }, async (t) => {
    // With a node down, a write concern above a majority would block.
    const { master, s2 } = await startCluster(t);
    await s2.stop();
    const run = python(t, [master], PROGRAM, { METHODS: JSON.stringify(methods) });
    const expected = Object.fromEntries(methods.map((method) => [method, stored]));
    assert.deepEqual(JSON.parse(await run.succeeded()), expected);
    assert.match(run.errors, warning);
  });
}

it('an override may copy a result to another cluster, under the same key', { skip }, async (t) => {
  const [own, other] = await Promise.all([startCluster(t), startCluster(t)]);
  const program = `
mirror = Log(os.environ["MIRROR"])
class Mirrored(Log):
    def append(self, *args, **terms):
        mirror.append(*args, **terms)
        return super().append(*args, **terms)
Log(*nodes).append("job", tags=["job"])
stop = threading.Event()
Mirrored(*nodes).consume("c", lambda _: stop.set() or {"message": "b"}, tags=["job"], stop=stop)
print(json.dumps([Log(*nodes).read(), mirror.read()]))`;
  const run = python(t, [own.master], program, { MIRROR: other.master.url });
  assert.deepEqual(JSON.parse(await run.succeeded()), [['job', 'b'], ['b']]);
});
