/** How the Python client's objects fit into a program: subclasses, pickling, tuples and TLS contexts. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Do not add a name: a subclass may have it. New state belongs in `_ClientState`. */
const PRIVATE_NAMES =
  '_detour _end_detour _fetch_position _open _position _prefer _read _replicated_log_append _replicated_log_state _request';

async function run(t: TestContext, program: string): Promise<string> {
  return python(t, [await startRecovered(t, [])], `log = Log(*nodes)\n${program}`).succeeded();
}

describe('the Python client', { skip, concurrency: 2 }, () => {
  it('appends a tuple as a batch', async (t) => {
    const program = 'print(log.append(("a", "b"))["count"], log.read())';
    assert.equal(await run(t, program), "2 ['a', 'b']\n");
  });

  for (const [terms, expected] of [
    ['expectedLength=-1', 'HTTPError 400 /problems/bad-request None True'],
    ['unless={"tags": ["t"], "after": 0}', 'ConflictError 412 /problems/conflict 1 True'],
  ]) {
    it(`pickles the error of an append with ${terms}, also after its body was read`, async (t) => {
      const program = `
import pickle
log.append("a", tags=["t"])
try: log.append("b", ${terms})
except OSError as error:
    error.read()
    copy = pickle.loads(pickle.dumps(pickle.loads(pickle.dumps(error))))
    facts = lambda one: (type(one), str(one), one.reason, one.url, one.headers.items())
    print(type(copy).__name__, copy.code, json.load(copy)["type"], getattr(copy, "seq", None), facts(copy) == facts(error))`;
      assert.equal(await run(t, program), `${expected}\n`);
    });
  }

  it('can be pickled after its use', async (t) => {
    const program = 'import pickle\nlog.append("a")\nprint(pickle.loads(pickle.dumps(log)).read())';
    assert.equal(await run(t, program), "['a']\n");
  });

  it('has no new attribute that could collide with one of a subclass', async (t) => {
    const program = `
log.decide(["t"], lambda _: {"message": "m", "tags": ["t"]})
print(*(name for name in dir(log) if name in vars(log) or name.startswith("_") and not name.endswith("__")))`;
    assert.equal(await run(t, program), `${PRIVATE_NAMES} headers nodes proxy\n`);
  });

  it('fails in a subclass that does not call __init__, and sends nothing', async (t) => {
    const program = `
class Own(Log):
    def __init__(self): self.nodes, self.headers, self.proxy = nodes, {}, None
try: Own().append("a")
except AttributeError as error: print(error.args[0], log.read())`;
    assert.equal(
      await run(t, program),
      "'Own' object has no attribute '_replicated_log_state' []\n",
    );
  });

  it('raises TypeError for an ssl_context that is a path', async (t) => {
    const { errors } = await python(t, [], 'Log(1, ssl_context="ca.crt")').ended;
    assert.match(errors, /TypeError: ssl_context must be/);
  });

  it('trusts the CA of ssl_context, and lends its connections to no other client', async (t) => {
    const authority = new Authority(t);
    const { certFile, keyFile } = authority.issue();
    const port = await freePort();
    const tls = { TLS_CERT_FILE: certFile, TLS_KEY_FILE: keyFile, PORT: port };
    const master = await processes.startMaster(t, [], tls);
    await waitFor('the node to accept appends', () => master.events('recovered')[0]);
    const program = `
import ssl
trusting = Log(*nodes, ssl_context=ssl.create_default_context(cafile=os.environ["CA"]))
print(trusting.append("a")["seq"])
Log(*nodes).read()`;
    const nodes = [{ url: `https://127.0.0.1:${port}` }];
    const { output, errors } = await python(t, nodes, program, { CA: authority.file }).ended;
    assert.equal(output, '1\n');
    assert.match(errors, /SSLCertVerificationError: .*ssl_context=/);
  });
});
