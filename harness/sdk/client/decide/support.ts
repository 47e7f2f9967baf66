/** Helpers for the tests of `decide`. */

import type { ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import type { Entry } from '../../../../src/client.ts';
import type { HasUrl } from '../../../support/http/client.ts';
import { startProxy } from '../../../support/http/http-proxy.ts';

export const tags = ['wallet:1'];

export const joinMessages = (entries: readonly Entry[]) =>
  entries.map(({ message }) => message).join();

/** The warnings of decisions, until the test ends. */
export function recordWarnings(t: TestContext): string[] {
  const warnings: string[] = [];
  t.mock.method(process, 'emitWarning', (text: string) => {
    if (text.startsWith('decide()')) warnings.push(text);
  });
  return warnings;
}

/** A proxy that passes linearizable reads to `respond` instead of the node, while `isActive` is set. */
export async function interceptConfirmations(
  t: TestContext,
  node: HasUrl,
  respond: (res: ServerResponse) => void,
) {
  const proxy = { url: '', isActive: true };
  const { url } = await startProxy(t, (path, res) => {
    if (!proxy.isActive || !path.includes('linearizable')) return node.url + path;
    respond(res);
    return null;
  });
  return Object.assign(proxy, { url });
}

/** The `from` of each filtered read that has passed a proxy; 0 for a read of the whole log. */
export function listReadStarts({ reads }: { readonly reads: readonly string[] }): number[] {
  const filtered = reads.filter((path) => path.includes('tags='));
  return filtered.map((path) => Number(/from=(\d+)/.exec(path)?.[1] ?? 0));
}
