/** Users run several examples on one cluster, where two consumers of one name would fail with 409. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PAGES, textOf } from '../../harness/manual/pages.ts';

const CREATION =
  /(?:\.(?:work|consume|createConsumer|create_consumer)\(\s*['"]|replicated-log consume |PUT \$M\/consumers\/)([a-z][\w-]*)/g;

it('no two examples create a consumer of the same name', () => {
  // The guide quotes the shop.
  const pages = PAGES.filter((page) => page !== 'docs/build/guide.md');
  const files = new Map<string, string>();
  const programs = ['shop/src/workers.ts', 'sql/src/documents.ts', 'webhooks.ts'];
  for (const file of [...pages, ...programs.map((path) => `examples/${path}`)]) {
    for (const [, name = ''] of textOf(file).matchAll(CREATION)) {
      assert.equal(files.get(name) ?? file, file, `${name} is also in ${file}`);
      files.set(name, file);
    }
  }
  assert(files.has('mailer') && files.has('webhooks'));
});
