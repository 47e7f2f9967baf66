/** A `TOKENS_FILE` for tests. By default each name is also its own token. */
import { hash } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { newDirectory } from './directory.ts';
import { type HasUrl, untilHealth } from './http/client.ts';

export interface NamedEntry {
  readonly role: 'read' | 'append' | 'admin';
  readonly reads?: readonly string[];
  /** Default: the name. */
  readonly tokens?: readonly string[];
}

export const SHARED_TOKENS = {
  CLUSTER_TOKEN: 'a-token-for-the-nodes',
  API_TOKEN: 'shared-admin',
  APPEND_TOKEN: 'shared-append',
};

export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });

export class TestTokensFile {
  readonly path: string;
  /** The settings of a node that uses this file. */
  readonly environment: Readonly<Record<string, string>>;
  /** The version of the last valid file. */
  version = '';

  constructor(t: TestContext, entries: Readonly<Record<string, NamedEntry>>) {
    this.path = join(newDirectory(t), 'tokens.json');
    this.environment = { ...SHARED_TOKENS, TOKENS_FILE: this.path };
    this.save(entries);
  }

  save(entries: Readonly<Record<string, NamedEntry>>): void {
    const fields = Object.entries(entries).map(([name, { tokens = [name], ...rights }]) => [
      name,
      { ...rights, sha256: tokens.map((token) => hash('sha256', token)) },
    ]);
    const text = JSON.stringify(Object.fromEntries(fields));
    this.version = hash('sha256', text).slice(0, 8);
    this.replace(text);
  }

  /** Replaces the file atomically, as most editors do. */
  replace(content: string | Uint8Array): void {
    writeFileSync(`${this.path}.new`, content);
    renameSync(`${this.path}.new`, this.path);
  }

  /** Waits until these nodes use the last valid file. */
  async untilLoaded(nodes: readonly HasUrl[]): Promise<void> {
    const tokensFile = { version: this.version, refused: false };
    await Promise.all(nodes.map((node) => untilHealth(node, { tokensFile })));
  }
}
