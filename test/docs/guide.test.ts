/** Checks that the guide quotes the shop's source. `commands.release.ts` runs its commands. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';

const withoutIndentation = (code: string) => code.replaceAll(/^ +/gm, '');

it('finds each excerpt of docs/build/guide.md in the file that its first line names', () => {
  const excerpts = [...textOf('docs/build/guide.md').matchAll(/^```ts\n(.*)\n([\s\S]*?)^```$/gm)];
  assert(excerpts.length > 0);
  for (const [, comment = '', code = ''] of excerpts) {
    const file = `examples/shop/${comment.replace('// ', '')}`;
    let rest = withoutIndentation(textOf(file));
    for (const part of withoutIndentation(code).split('// ...\n')) {
      assert(rest.includes(part), `${file} does not continue with:\n${part}`);
      rest = rest.slice(rest.indexOf(part) + part.length);
    }
  }
});
