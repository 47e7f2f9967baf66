/** What many tests of real nodes do. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { health, messages } from '../support/client.ts';
import { allShow } from '../support/disk-cluster.ts';
import { waitFor } from '../support/wait.ts';

type At = { readonly url: string };

/** Waits until the health of a node has these fields. */
export async function untilHealth(node: At, fields: object): Promise<void> {
  await waitFor(`${node.url} to say ${JSON.stringify(fields)}`, async () => {
    const now = await health(node);
    return isDeepStrictEqual({ ...now, ...fields }, now);
  });
}

/** Waits until each node shows so many messages, which must be these. */
export async function allHave(nodes: readonly At[], texts: readonly string[]): Promise<void> {
  await allShow(nodes, texts.length);
  for (const node of nodes) assert.deepEqual(await messages(node), texts, node.url);
}

/** An empty directory that is removed after the test. */
export function newDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'node-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
