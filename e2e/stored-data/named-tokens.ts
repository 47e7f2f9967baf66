/** Messages of named tokens, which an earlier build stores. */
import { mustAppend } from '../../harness/support/http/client.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../harness/support/tokens-file.ts';
import type { Build } from './build.ts';

/** The fixtures contain these, so do not change them. */
export const NAMED_ENTRIES: readonly { message: string; tags?: string[]; by?: string }[] = [
  { message: 'untagged', by: 'shop' },
  { message: 'shared', tags: ['t1'] },
  { message: 'most tags', tags: range(1, 15).map((n) => `t${n}`), by: 'mail.eu-1' },
];

export async function writeNamedEntries(build: Build, root: string): Promise<void> {
  const role = 'append';
  const { environment } = new TestTokensFile(build.t, { shop: { role }, 'mail.eu-1': { role } });
  const master = await build.newCluster(root, environment).startRecovered();
  for (const { by = SHARED_TOKENS.APPEND_TOKEN, ...body } of NAMED_ENTRIES)
    await mustAppend(master, body, bearer(by));
  await kill(master);
}
