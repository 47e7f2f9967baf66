/** Writes streams with the gateway of an earlier build, and reads them with the current one. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import {
  type GatewayRun,
  senderTo,
  startGateway,
  stopGateway,
  untilLogged,
} from '../../harness/streams/gateway.ts';
import { type HasUrl, messages } from '../../harness/support/http/client.ts';
import type { Build } from './build.ts';

const GARBAGE_BYTES = 100_000;
const JSON_TYPE = { 'content-type': 'application/json' };
const PRODUCER = {
  ...JSON_TYPE,
  'producer-id': 'anna',
  'producer-epoch': '1',
  'producer-seq': '0',
};
const HEADERS = ['content-type', 'stream-next-offset', 'stream-closed', 'stream-ttl'];
/** The first commit whose gateway writes all commands in its newest format. */
const WRITES_ONLY_NEWEST_FORMAT = '6a0b4ba9';
/** The same streams are written twice: into a snapshot, and as commands after it. */
const FOLDERS = ['/in-snapshot', '/after-snapshot'] as const;

/** The responses of the earlier gateway, by target. */
export type StoredStreams = Readonly<Record<string, object>>;

async function startOldGateway(build: Build, nodes: readonly HasUrl[], ...args: string[]) {
  const urls = nodes.map(({ url }) => url).join();
  const flags = ['--nodes', urls, '--port', '0', '--garbage-bytes', `${GARBAGE_BYTES}`];
  const run = build.startCommand('streams', ...flags, ...args);
  await untilLogged({ run }, 'streams-loaded');
  return { url: /"url":"([^"]+)"/.exec(run.output)?.[1] as string, run };
}

async function readStream({ url }: HasUrl, target: string): Promise<object> {
  const response = await fetch(url + target);
  const hex = Buffer.from(await response.arrayBuffer()).toString('hex');
  const { status, headers } = response;
  if (!response.ok) return { status };
  return { status, hex, headers: HEADERS.map((name) => headers.get(name)) };
}

/** Sends a write that must succeed, and returns the offset after it. */
async function write(gateway: GatewayRun, ...request: Parameters<ReturnType<typeof senderTo>>) {
  const { summary, text, headers } = await senderTo(gateway)(...request);
  assert.match(summary, /^2/, `${request[0]} ${request[1]}: ${text}`);
  return headers.get('stream-next-offset');
}

/** Writes one stream of each kind, and returns the targets that read them. */
async function writeFolder(gateway: GatewayRun, folder: string, isFormat3: boolean) {
  const chat = `${folder}/chat`;
  const offset = await write(gateway, 'PUT', chat, '"Grüße 🌍"', JSON_TYPE);
  await write(gateway, 'POST', chat, '[{"n":1},2]', PRODUCER);
  await write(gateway, 'PUT', `${folder}/fork`, null, { ...JSON_TYPE, 'stream-forked-from': chat });
  await write(gateway, 'POST', `${folder}/fork`, '"only in the fork"', JSON_TYPE);
  const binary = { 'content-type': 'application/octet-stream', 'stream-ttl': '86400' };
  await write(gateway, 'PUT', `${folder}/bytes`, Buffer.from([0xff, 0, 10]), binary);
  await write(gateway, 'PUT', `${folder}/closed`, 'a', isFormat3 ? { 'if-none-match': '*' } : {});
  if (isFormat3) {
    const send = senderTo(gateway);
    const condition = {
      'if-match': `${(await send('GET', `${folder}/closed`)).headers.get('etag')}`,
    };
    await write(gateway, 'POST', `${folder}/closed`, 'b', condition);
    const { summary } = await send('POST', `${folder}/closed`, 'too late', condition);
    assert.equal(summary, '412 precondition-failed');
  }
  await write(gateway, 'POST', `${folder}/closed`, 'z', { 'stream-closed': 'true' });
  await write(gateway, 'PUT', `${folder}/deleted`, 'a');
  await write(gateway, 'DELETE', `${folder}/deleted`);
  const names = ['chat', `chat?offset=${offset}`, 'fork', 'bytes', 'closed', 'deleted'];
  return names.map((name) => `${folder}/${name}`);
}

export async function writeStreams(
  build: Build,
  nodes: readonly [master: HasUrl, ...others: HasUrl[]],
): Promise<StoredStreams> {
  const gateway = await startOldGateway(build, nodes);
  const isFormat3 = build.supports('streams/3');
  const targets = await writeFolder(gateway, FOLDERS[0], isFormat3);
  await write(gateway, 'PUT', '/garbage', 'x'.repeat(2 * GARBAGE_BYTES));
  await write(gateway, 'DELETE', '/garbage');
  await untilLogged(gateway, 'streams-compacted');
  targets.push(...(await writeFolder(gateway, FOLDERS[1], isFormat3)));
  const stored: Record<string, object> = {};
  for (const target of targets) stored[target] = await readStream(gateway, target);
  gateway.run.child.kill('SIGKILL');
  await gateway.run.ended;
  if (build.supports('streams/4'))
    await stopGateway(await startOldGateway(build, nodes, '--renew-lifetimes'));
  const log = await messages(nodes[0]);
  const writesFormat3 = isFormat3 && !build.contains(WRITES_ONLY_NEWEST_FORMAT);
  assert(!writesFormat3 || log.some((message) => message.startsWith('streams/3 ')));
  return stored;
}

export async function assertSameStreams(
  t: TestContext,
  nodes: readonly HasUrl[],
  stored: StoredStreams,
  variables: NodeJS.ProcessEnv,
): Promise<void> {
  // The default lifetime differs between the builds.
  const gateway = await startGateway(t, nodes, ['--renew-lifetimes'], variables);
  // The gateway still knows the producer, and so drops these repeats.
  for (const folder of FOLDERS) await write(gateway, 'POST', `${folder}/chat`, '3', PRODUCER);
  for (const [target, before] of Object.entries(stored))
    assert.deepEqual({ target, ...(await readStream(gateway, target)) }, { target, ...before });
  assert.doesNotMatch(gateway.run.output, /streams-foreign-message/);
  await stopGateway(gateway);
}
