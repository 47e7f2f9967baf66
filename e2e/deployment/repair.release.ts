/**
 * Real nodes with the settings of the deployment files repair a damaged segment over TLS. As in a
 * deployment, the certificate covers the nodes' names, but not the addresses that they connect from.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import { deploy, FIXED_MASTER, withoutKustomize } from '../../harness/deploy/kustomization.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import {
  damageEntry,
  indexedSegments,
  SMALL_SEGMENTS,
} from '../../harness/support/disk/segment-files.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { kill, NodeProcess } from '../../harness/support/nodes/node-process.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { FAST } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

type Settings = Record<string, string>;

const API_TOKEN = 'the-token-of-clients';
const CLUSTER_TOKEN = 'the-token-of-nodes';
const MESSAGES = Array.from({ length: 50 }, () => 'x'.repeat(1000));
/** Enough batches of `MESSAGES` to seal a small segment. */
const BATCHES = 8;
const DAMAGED_SEQ = 100;

/** Starts a master and its only secondary, damages the secondary's log, and waits for the repair. */
async function assertRepairs(t: TestContext, master: Settings, secondary: Settings) {
  const authority = new Authority(t);
  const { certFile, keyFile } = authority.issue('node', 'DNS:localhost');
  const masterPort = await freePorts(3);
  const secondaryPort = masterPort + 1;
  const closedPort = masterPort + 2;
  const directory = newDirectory(t);

  /** Maps a URL to this machine. A container's loopback address leads to no other node. */
  const moveUrl = (_url: string, scheme: string, host: string) => {
    if (host === '127.0.0.1') return `${scheme}://localhost:${closedPort}`;
    return `${scheme}://localhost:${host === 'master' ? masterPort : secondaryPort}`;
  };
  const start = (entry: 'master' | 'secondary', settings: Settings, port: number) => {
    const moved = Object.entries(settings).map(([name, value]) => [
      name,
      value.replace(/(https?):\/\/([^:,]+):\d+/g, moveUrl),
    ]);
    const node = new NodeProcess(entry, {
      ...Object.fromEntries(moved),
      ...FAST,
      ...SMALL_SEGMENTS,
      API_TOKEN,
      CLUSTER_TOKEN,
      PORT: port,
      DATA_DIR: `${directory}/${entry}`,
      TLS_CERT_FILE: certFile,
      TLS_KEY_FILE: keyFile,
      NODE_EXTRA_CA_CERTS: authority.file,
    });
    nodes.push(node);
    return node.listening();
  };
  /** Sends a GET, or a POST if there is a body. Resolves with the status code. */
  const send = async (port: number, path: string, body?: object): Promise<number> => {
    const outgoing = request(`https://localhost:${port}${path}`, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${API_TOKEN}`, 'content-type': 'application/json' },
      ca: readFileSync(authority.file),
      agent: false,
    });
    const [response] = await once(outgoing.end(JSON.stringify(body)), 'response');
    return response.resume().statusCode;
  };

  const nodes: NodeProcess[] = [];
  try {
    const undamaged = await start('secondary', secondary, secondaryPort);
    await start('master', master, masterPort);
    await waitFor('a ready master', async () => (await send(masterPort, '/readyz')) === 200);
    for (let batch = 0; batch < BATCHES; batch += 1) {
      assert.equal(await send(masterPort, '/messages', { messages: MESSAGES, w: 2 }), 201);
    }
    const [segment] = await indexedSegments(`${directory}/secondary`);
    assert(segment);
    await kill(undamaged);
    damageEntry(segment, DAMAGED_SEQ);

    const damaged = await start('secondary', secondary, secondaryPort);
    const read = () => send(secondaryPort, `/messages/${DAMAGED_SEQ}`);
    await waitFor('a readable entry', async () => (await read()) === 200);
    const { file } = await waitFor('the repair', () => damaged.events('segment-repaired')[0]);
    assert.equal(file, segment.name);
  } finally {
    await kill(...nodes);
  }
}

describe('a secondary with a disk and TLS', () => {
  it('repairs a damaged segment on Kubernetes', { skip: withoutKustomize }, (t) => {
    const { named, environmentOf } = deploy('deploy/kubernetes', (text) =>
      FIXED_MASTER['with disks and TLS'](text).replace('count: 2', 'count: 1'),
    );
    return assertRepairs(
      t,
      environmentOf(named('StatefulSet', 'master'), 'master-0'),
      environmentOf(named('StatefulSet', 'secondary'), 'secondary-1'),
    );
  });

  it('repairs a damaged segment with deploy/tls.yml', (t) => {
    const text = readFileSync('deploy/tls.yml', 'utf8').replace(/\$\{\w+:-(\w+)\}/g, '$1');
    const { master, s1 } = parse(text, { merge: true }).services;
    const [SECONDARIES] = master.environment.SECONDARIES.split(',');
    return assertRepairs(
      t,
      { ...master.environment, SECONDARIES },
      { ...s1.environment, NODE_ID: 's1' },
    );
  });
});
