/** Runs code of the documentation that is no complete program. */
import assert from 'node:assert/strict';
import { readSection } from './pages.ts';

const AsyncFunction = (async () => {}).constructor as FunctionConstructor;

/** The first `ts` or `javascript` block under a heading that contains `part`. */
export function findExcerpt(page: string, heading: string, part = ''): string {
  const blocks = readSection(page, heading).match(/(?<=```(?:ts|javascript)\n).*?(?=```)/gs);
  return blocks?.find((code) => code.includes(part)) ?? assert.fail(`no excerpt under ${heading}`);
}

/** Runs code with these variables in place of its imports, and resolves with the expression `result`. */
export function runCode(code: string, scope: object, result = '') {
  const body = `${code.replaceAll(/^import .*/gm, '')}\nreturn ${result}`;
  return new AsyncFunction(...Object.keys(scope), body)(...Object.values(scope));
}
