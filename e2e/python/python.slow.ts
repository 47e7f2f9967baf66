/** The Python client against real nodes, directly and through load balancers and proxies. */
import assert from 'node:assert/strict';
import { type IncomingMessage, request, type ServerResponse } from 'node:http';
import { connect, type Socket } from 'node:net';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf, fakeNode, json, problem, RECEIPT } from '../../harness/sdk/client/support.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { append, messages } from '../../harness/support/http/client.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import {
  type RunningNode,
  startCluster,
  startDegraded,
  startMaster,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Appends one message. */
const APPEND = 'print(Log(*nodes).append("a")["seq"])';

/** The idempotency keys of these requests. */
const keysOf = (requests: readonly IncomingMessage[]) =>
  requests.flatMap(({ headers }) => headers['idempotency-key'] ?? []);

describe('the Python client', { skip, concurrency: 4 }, () => {
  it('is thread-safe and reuses connections', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    const before = await startProxy(t, master);
    const run = python(
      t,
      [...secondaries, before],
      `
log = Log(*nodes)
errors = []
def work():
    try:
        for _ in range(25): log.append("a")
    except Exception as error: errors.append(error)
threads = [threading.Thread(target=work) for _ in range(8)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(errors, len(log.read()))`,
    );
    assert.equal(await run.succeeded(), '[] 200\n');
    // Without reuse there would be 200 connections. A busy machine may lose a few.
    assert.ok(new Set(before.requests.map(({ socket }) => socket)).size < 50);
  });

  it('follows from the start if `after` is None, as a missing checkpoint is', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const program = `
log = Log(*nodes)
log.append(["a", "b"])
print(next(log.follow(None))["message"], next(log.follow(1))["message"])`;
    assert.equal(await python(t, [master], program).succeeded(), 'a b\n');
  });

  it('consumes in several threads, nacks an exception, and appends each result once', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    const program = `
log, stop, seen = Log(*nodes), threading.Event(), []
log.append(["a", "b", "c"], tags=["job", "key:1"], w=2)
def handle(entry):
    seen.append((entry["message"], entry["attempt"]))
    if seen[-1] == ("a", 1): raise ValueError("not yet")
    if entry["message"] == "b": log.append("earlier", entry["idempotencyKey"], w=1)
    if entry["message"] == "c": stop.set()
    return {"message": entry["message"].upper(), "tags": ["done"]}
def work(): log.consume("jobs", handle, stop=stop, tags=["job"], orderBy="key:", ackTimeoutMs=600000)
threads = [threading.Thread(target=work) for _ in range(2)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(seen, log.read("from=4&minSeq=6"))
try: log.consume("jobs", handle)
except OSError as error: print(error.code)`;
    const run = python(t, [...secondaries, master], program);
    assert.equal(
      await run.succeeded(),
      "[('a', 1), ('a', 2), ('b', 1), ('c', 1)] ['A', 'earlier', 'C']\n409\n",
    );
    assert.match(run.errors, /consumer jobs: attempt 1 of message 1 failed.*ValueError: not yet/s);
    const { backlog, inFlight } = await clientOf([master]).consumer('jobs');
    assert.deepEqual([backlog, inFlight], [0, 0]);
  });

  it('extends the timeout while a handler runs, and nacks the message on SystemExit', async (t) => {
    const delivery = { id: 'c.1.1', seq: 1, message: 'a', attempt: 1, idempotencyKey: 'k' };
    const node = await fakeNode(t, (res, { method, body }) => {
      if (method === 'PUT') return json(res, 201, { from: null, ackTimeoutMs: 300 });
      if (body.includes('extend')) run.child.stdin?.end();
      json(res, 200, { messages: body === '{}' ? [delivery] : [], expired: [] });
    });
    const program = 'Log(*nodes).consume("jobs", lambda entry: sys.exit(len(sys.stdin.read())))';
    const run = python(t, [node], program);
    await run.succeeded();
    const nack = /^{"nack": \[{"id": "c.1.1", "error": "SystemExit: 0; at <lambda> .*"max": 0}$/;
    assert.ok(node.seen.some(({ body }) => nack.test(body)));
  });

  it('appends with tags and unless, and filters reads and tails', async (t) => {
    const master = await startRecovered(t, []);
    const program = `
from replicated_log import ConflictError
log = Log(*nodes)
log.append(["a", "b", "c"], tags=[["x", "1+1&"], [], ["x"]])
page = log.read(tags=["x"])
print(page, log.read("last=1", tags=[["y"], ["x", "1+1&"]]))
unless = {"tags": ["x"], "after": page.position}
log.append("d", tags=["x"], unless=unless)
try: log.append("e", unless=unless)
except ConflictError as error: print(error.code, error.reason, error.seq)
tail = log.follow(tags=["x"])
print([(entry["seq"], len(entry["tags"])) for _, entry in zip(range(3), tail)])
for tags in "x", [], ["a,b"]:
    try: log.read(tags=tags)
    except ValueError: print("invalid")`;
    assert.equal(
      await python(t, [master], program).succeeded(),
      `['a', 'c'] ['a']\n412 match 4\n[(1, 2), (3, 1), (4, 1)]\n${'invalid\n'.repeat(3)}`,
    );
  });

  it('lets exactly three of eight threads take three places with decide', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const program = `
log = Log(*nodes)
receipts = []
def enrol(entries): return {"message": "m", "tags": ["course"]} if len(entries) < 3 else None
threads = [threading.Thread(target=lambda: receipts.append(log.decide(["course"], enrol, w=1))) for _ in range(8)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(sorted(receipt["seq"] for receipt in receipts if receipt), receipts.count(None))`;
    assert.equal(await python(t, [...secondaries, master], program).succeeded(), '[1, 2, 3] 5\n');
  });

  it('resumes a filtered tail after the newest lone id', async (t) => {
    const event = (seq: number) => `id: ${seq}\ndata: {"seq":${seq},"message":"m"}\n\n`;
    const node = await fakeNode(t, (res, _, index) =>
      res.end(index === 0 ? `${event(2)}id: 5\n\nid: 7\n\nid: 9\n` : event(9)),
    );
    const program =
      'tail = Log(*nodes).follow(tags=["a"])\nprint(next(tail)["seq"], next(tail)["seq"])';
    assert.equal(await python(t, [node], program).succeeded(), '2 9\n');
    assert.equal(node.seen[1]?.headers['last-event-id'], '7');
  });

  it('opens new connections after a fork, also for a tail', async (t) => {
    const master = await startRecovered(t, []);
    const run = python(
      t,
      [master],
      `
log = Log(*nodes)
for text in "abc": log.append(text)
tail = log.follow()
next(tail)
child = os.fork()
if child: os.waitpid(child, 0)
print([next(tail)["seq"], next(tail)["seq"], log.append("d")["seq"]])`,
    );
    assert.equal(await run.succeeded(), '[2, 3, 4]\n[2, 3, 5]\n');
  });

  it('strips newlines and quotes from the token', async (t) => {
    const master = await startRecovered(t, [], { API_TOKEN: 'secret-of-a-file' });
    const program = 'print(Log(*nodes, token=os.environ["TOKEN"]).append("a")["seq"])';
    const tokens = ['secret-of-a-file\n', "'secret-of-a-file'", '"secret-of-a-file"\r\n'];
    for (const [index, TOKEN] of tokens.entries()) {
      assert.equal(await python(t, [master], program, { TOKEN }).succeeded(), `${index + 1}\n`);
    }
  });

  it('raises at once for an invalid address, token, key or cursor', async (t) => {
    const master = await startRecovered(t, []);
    const address = 'a node must be http://host:port; got';
    const list = 'each node must be its own argument, as in Log(*nodes.split(",")); got';
    const key = 'a key must be 1 to 255 printable ASCII characters; got';
    const expectedErrors = {
      'Log()': 'a Log needs the address of a node, such as http://127.0.0.1:8080',
      'Log("http://127.0.0.1:80a0")': `${address} 'http://127.0.0.1:80a0'`,
      'Log("127.0.0.1:99999")': `${address} 'http://127.0.0.1:99999'`,
      'Log("http://anna:secret@127.0.0.1:8080")':
        "a node must be http://host:port, without a user or password; got 'http://...@127.0.0.1:8080'",
      'Log(url + "," + url)': `${address} '${master.url},${master.url}'`,
      'Log("8080,8081")': `${list} '8080,8081'`,
      'Log(url, token="two\\nlines")': 'a token must be printable ASCII without spaces',
      'Log(url).append("a", key="order-17\\n")': `${key} 'order-17\\n'`,
      'Log(url).append("a", key="заказ-17")': `${key} 'заказ-17'`,
    };
    const program = `url = nodes[0]
for call in ${JSON.stringify(Object.keys(expectedErrors))} + ['next(Log(url).follow(after="yesterday"))']:
    try: print("no error", eval(call))
    except (OSError, ValueError) as error: print(error)
print(Log(url.upper() + "/messages", "").read("since=2026-12-24 18:00:00Z"))`;
    const lines = (await python(t, [master], program).succeeded()).trimEnd().split('\n');
    assert.deepEqual(lines.slice(0, 9), Object.values(expectedErrors));
    assert.match(lines[9] ?? '', /^HTTP Error 400: The range is not valid: Last-Event-ID must/);
    assert.equal(lines[10], '[]');
  });

  it('raises at once, with a hint, for an untrusted certificate or a node without TLS', async (t) => {
    const authority = new Authority(t);
    const { certFile, keyFile } = authority.issue();
    const port = await freePort();
    const tls = { TLS_CERT_FILE: certFile, TLS_KEY_FILE: keyFile, PORT: port };
    const secure = await processes.startMaster(t, [], tls);
    await waitFor('the node to accept appends', () => secure.events('recovered')[0]);
    const node = { url: `https://127.0.0.1:${port}` };
    const { errors } = await python(t, [node], APPEND).ended;
    assert.match(errors, /SSLCertVerificationError: .*SSL_CERT_FILE/);
    const trusting = python(t, [node], APPEND, { SSL_CERT_FILE: authority.file });
    assert.equal(await trusting.succeeded(), '1\n');
    const plain = await startRecovered(t, []);
    const wrong = { url: plain.url.replace('http:', 'https:') };
    assert.match((await python(t, [wrong], APPEND).ended).errors, /SSLError: .* as http:\/\//);
  });

  it('raises an HTTPError with the title, detail and body of the problem', async (t) => {
    const master = await startRecovered(t, []);
    const run = python(
      t,
      [master],
      `
from urllib.error import HTTPError
try: Log(*nodes).append("a", expectedLength=7)
except HTTPError as error: print(error, error.code, json.load(error)["length"])
Log(*nodes).append("a", w=2)`,
    );
    const { output, errors } = await run.ended;
    assert.match(output, /^HTTP Error 412: The log has another length: .* 412 0\n$/);
    assert.match(
      errors,
      /HTTPError: HTTP Error 400: The write concern asks .*: w must be at most 1/,
    );
  });

  it('retries with the same key after a 5xx, a reset, HTML or a partial response', async (t) => {
    const master = await startRecovered(t, []);
    const passes = (res: ServerResponse, index: number) => {
      if (index === 0) res.writeHead(502, { 'content-type': 'text/html' }).end('<h1>Bad</h1>');
      else if (index === 1) json(res, 504, problem(504, 'maybe-appended', { key: 'k' }));
      else if (index === 2) res.destroy();
      else if (index === 3) res.writeHead(200).end('<h1>Welcome</h1>');
      else if (index === 4)
        res.writeHead(201, { 'content-length': 99 }).write('{"seq":', () => res.destroy());
      else if (index === 5) res.writeHead(500).end();
      return index > 5;
    };
    const before = await startProxy(t, master, { shouldRelay: passes });
    assert.equal(await python(t, [before], APPEND).succeeded(), '1\n');
    assert.ok(keysOf(before.requests).length >= 7);
    assert.equal(new Set(keysOf(before.requests)).size, 1);
    assert.deepEqual(await messages(master), ['a']);
  });

  it('includes the key in a 404 that follows a 502', async (t) => {
    const master = await startRecovered(t, []);
    const passes = (res: ServerResponse, index: number) => {
      res.writeHead(index === 0 ? 502 : 404).end();
      return false;
    };
    const before = await startProxy(t, master, { shouldRelay: passes });
    const { errors } = await python(t, [before], APPEND).ended;
    const key = JSON.parse(String(keysOf(before.requests)[0]));
    assert.match(errors, new RegExp(`HTTP Error 404: Not Found; .*key='${key}'`));
    assert.deepEqual(await messages(master), ['a']);
  });

  it('reconnects when the node has closed an idle connection', async (t) => {
    let closed = 0;
    const node = await fakeNode(t, (res) => {
      const { socket } = res;
      socket?.on('close', () => {
        closed += 1;
      });
      res.on('finish', () => socket?.destroy());
      json(res, 201, RECEIPT);
    });
    const run = python(t, [node], 'log = Log(*nodes)\nfor line in sys.stdin: log.append(line)');
    for (const count of [1, 2, 3]) {
      run.child.stdin?.write('a\n');
      await waitFor('the node to close the connection', () => closed === count);
    }
    run.child.stdin?.end();
    await run.succeeded();
    assert.equal(node.seen.length, 3);
  });

  it('includes the key in the error after Ctrl-C, a signal handler or a timeout', async (t) => {
    const { url, seen } = await fakeNode(t, () => {});
    const handler = `
def give_up(*_): raise TimeoutError("too long")
signal.signal(signal.SIGALRM, give_up)
`;
    const appending = async (program: string, error: string, end?: NodeJS.Signals) => {
      const before = seen.length;
      const run = python(t, [{ url }], program);
      await waitFor('its request', () => seen.length > before);
      if (end !== undefined) run.child.kill(end);
      const { errors } = await run.ended;
      const key = JSON.parse(String(seen.at(-1)?.headers['idempotency-key']));
      assert.match(errors, new RegExp(`\n${error}.*key='${key}'`));
    };
    await appending('Log(*nodes).append("a")', 'KeyboardInterrupt', 'SIGINT');
    await appending(`${handler}Log(*nodes).append("a")`, 'TimeoutError: too long', 'SIGALRM');
    const address = `${url}: timed out`;
    await appending('Log(*nodes).append("a", timeout=1)', `TimeoutError: .*${address}`);
  });

  it('raises TimeoutError for a pending append and for a read when the timeout passes', async (t) => {
    const { master } = await startDegraded(t);
    const run = python(
      t,
      [master],
      `
log = Log(*nodes)
while True:
    try: log.append("a", key="k", w=3, timeout=1)
    except TimeoutError as error:
        if "required nodes" not in str(error): continue  # The machine is busy.
        print(error)
    break
try: log.read("minSeq=9", timeout=1)
except TimeoutError as error: print(error)`,
    );
    assert.match(
      await run.succeeded(),
      /^only 2 of 3 required nodes stored message 1 in time; .*key='k'.*\nno response in time: http/,
    );
  });

  it('raises at once for a redirect, and names its target', async (t) => {
    const node = await fakeNode(t, (res) => res.writeHead(301, { location: '/elsewhere' }).end());
    const { errors } = await python(t, [node], APPEND).ended;
    assert.match(
      errors,
      /HTTP Error 301: http:.* redirects to \/elsewhere, .*; use that scheme and host/,
    );
  });

  it('uses its proxy argument and ignores the proxy environment variables', async (t) => {
    const master = await startRecovered(t, []);
    // Requests to a proxy use absolute URLs.
    const { server: proxy, url, requests } = await startProxy(t, { url: '' });
    const sent = () => requests.map(({ method, url }) => `${method} ${url}`);
    proxy.on('connect', (req, client: Socket) => {
      requests.push(req);
      const [host, port] = String(req.url).split(':');
      const node = connect(Number(port), host, () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
      for (const end of [client, node]) end.on('error', () => {});
      client.pipe(node).pipe(client);
    });
    const env = { http_proxy: url, HTTP_PROXY: url, all_proxy: url };
    assert.equal(await python(t, [master], APPEND, env).succeeded(), '1\n');
    assert.deepEqual(sent(), []);
    const expected = python(t, [master], `print(Log(*nodes, proxy="${url}").append("b")["seq"])`);
    assert.equal(await expected.succeeded(), '2\n');
    const secure = master.url.replace('http:', 'https:');
    await python(t, [{ url: secure }], `Log(*nodes, proxy="${url}").read()`).ended;
    const tunnel = `CONNECT 127.0.0.1:${master.port}`;
    assert.deepEqual(sent(), [`POST ${master.url}/messages`, tunnel]);
  });

  it('resumes a tail at another node and after a reset, without gaps or duplicates', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    await append(master, { messages: ['a', 'b', 'c', 'd'], w: 2 });
    // Each response is interrupted after one and a half events. One of the two proxies drops
    // `Last-Event-ID`.
    const flakyProxy = (node: { readonly url: string }, dropsEventId: boolean) =>
      fakeNode(t, (res, { url, headers }) => {
        const id = dropsEventId ? {} : { 'last-event-id': String(headers['last-event-id']) };
        const sent = { accept: 'text/event-stream', ...id };
        request(node.url + url, { headers: sent }, (response) => {
          response.once('data', (chunk) => {
            const events = String(chunk).split(/(?<=\n\n)/);
            res.writeHead(200, response.headers);
            res.write(`${events[0]}${events[1]?.slice(0, -9) ?? ''}`, () => res.destroy());
            response.destroy();
          });
          response.on('error', () => {});
        }).end();
      });
    const nodes = [
      await flakyProxy(secondaries[0] as RunningNode, false),
      await flakyProxy(master, true),
    ];
    const other = await startRecovered(t, []);
    await append(other, { messages: ['e', 'f'] });
    const run = python(
      t,
      [...nodes, other],
      `
log = Log(*nodes[:2])
for entry in log.follow():
    print(entry.get("seq"), entry.get("message"), entry.get("reason"))
    if entry.get("seq") == 4: log.nodes = nodes[2:]
    if entry.get("message") == "f": break`,
    );
    const lines = ['1 a', '2 b', '3 c', '4 d', 'None None other-log', '1 e', '2 f'];
    const expected = lines.map((line) => (line.startsWith('None') ? line : `${line} None`));
    assert.deepEqual((await run.succeeded()).trimEnd().split('\n'), expected);
  });

  it('receives a reset again if its event was interrupted', async (t) => {
    const reset = 'id: 0\nevent: reset\ndata: {"from":1,"reason":"other-log"}\n\n';
    const node = await fakeNode(t, (res, _, index) => {
      res.writeHead(200, { 'content-type': 'text/event-stream' });
      if (index === 0) res.write(reset.slice(0, -20), () => res.destroy());
      else res.write(reset);
    });
    const run = python(t, [node], 'print(next(Log(*nodes).follow(after="5-x"))["reason"])');
    assert.equal(await run.succeeded(), 'other-log\n');
    assert.equal(node.seen.map(({ headers }) => headers['last-event-id']).join(), '5-x,5-x');
  });

  it('moves a tail away from a node that keeps lagging', async (t) => {
    const master = await startRecovered(t, []);
    await append(master, { message: 'a' });
    const behind = await fakeNode(t, (res, { url }) => {
      if (url === '/health') return json(res, 200, { epoch: 1, length: 0 });
      res.writeHead(200, { 'content-type': 'text/event-stream' });
      const timer = setInterval(() => res.write(':\n\n'), 20);
      res.on('close', () => clearInterval(timer));
    });
    const run = python(t, [behind, master], 'print(next(Log(*nodes).follow())["message"])');
    assert.equal(await run.succeeded(), 'a\n');
  });

  it('warns once after 3 s without a response, and keeps retrying', async (t) => {
    const port = await freePort();
    const run = python(t, [{ url: `http://127.0.0.1:${port}` }], APPEND);
    const warning = new RegExp(`still retrying: http://127.0.0.1:${port}: .*refused`);
    await waitFor('a warning', () => warning.test(run.errors));
    const other = python(t, [{ url: `http://127.0.0.1:${port}` }], 'next(Log(*nodes).follow())');
    await waitFor('a warning', () => warning.test(other.errors));
    await startMaster(t, [], { PORT: port });
    assert.equal(await run.succeeded(), '1\n');
    assert.equal((await other.ended).errors.match(/still retrying/g)?.length, 1);
    assert.equal(run.errors.match(/still retrying/g)?.length, 1);
  });

  it('warns about a node that accepts connections but hangs, and tries the next node', async (t) => {
    const hanging = await fakeNode(t, () => {});
    const master = await startRecovered(t, []);
    const run = python(t, [hanging, master], APPEND);
    assert.equal(await run.succeeded(), '1\n');
    assert.match(run.errors, new RegExp(`still retrying: ${hanging.url}: timed out`));
  });

  it('fails a read and a tail over from a hanging node after a short timeout', async (t) => {
    const hanging = await fakeNode(t, () => {});
    const master = await startRecovered(t, []);
    await append(master, { message: 'a' });
    const run = python(
      t,
      [hanging, master],
      'print(Log(*nodes).read("readConcern=local"), Log(*nodes).read("minSeq=1"), next(Log(*nodes).follow())["seq"])',
    );
    assert.equal(await run.succeeded(), "['a'] ['a'] 1\n");
    // The timeout of a request is 1 s more than its wait.
    const waits = hanging.seen.slice(0, 2).map(({ headers }) => headers.prefer);
    assert.deepEqual(waits, ['wait=0', 'wait=1']);
  });

  it('warns once with the nodes that an append is waiting for', async (t) => {
    const { master, startSecond } = await startDegraded(t);
    const run = python(t, [master], APPEND);
    await waitFor('a warning', () => /append waits for s2;/.test(run.errors));
    await startSecond();
    assert.equal(await run.succeeded(), '1\n');
    assert.equal(run.errors.match(/ waits for /g)?.length, 1);
  });
});
