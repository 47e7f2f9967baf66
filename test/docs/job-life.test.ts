/** docs/build/job-life.md quotes `examples/converter/`, which `e2e/jobs/life/` runs. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';

const PAGE = textOf('docs/build/job-life.md');
const SOURCE = readdirSync(`${ROOT}examples/converter`)
  .map((file) => textOf(`examples/converter/${file}`))
  .join('');

const removeIndents = (code: string) => code.replaceAll(/^ +/gm, '');

it('each excerpt is in the example', () => {
  const excerpts = PAGE.match(/(?<=```ts\n).*?(?=```)/gs) ?? assert.fail('no excerpts');
  for (const code of excerpts) assert(removeIndents(SOURCE).includes(removeIndents(code)), code);
});
