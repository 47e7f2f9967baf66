/** Runs the TypeScript compiler with the settings of a typical user's project. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../manual/pages.ts';

export interface Failure {
  readonly file: string;
  readonly line: number;
  readonly message: string;
  /** The last line of the message, which names the innermost mismatch. */
  readonly cause: string;
}

/** Compiles these files of a folder, and returns the errors. */
export function compile(folder: string, files: readonly string[], options: object): Failure[] {
  const compilerOptions = {
    strict: true,
    target: 'es2023',
    module: 'esnext',
    moduleResolution: 'bundler',
    allowImportingTsExtensions: true,
    rewriteRelativeImportExtensions: true,
    types: ['node'],
    typeRoots: [join(ROOT, 'node_modules/@types')],
    skipLibCheck: true,
    ...options,
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  const args = [join(ROOT, 'node_modules/typescript/bin/tsc'), '-p', folder, '--pretty', 'false'];
  // Parallel checkers repeat each other's work, and other tests need the cores.
  args.push('--singleThreaded');
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  assert(status === 0 || stdout !== '', `the compiler exited with ${status} and printed nothing`);
  const texts = stdout.split(/\n(?=\S)/).filter((text) => text !== '');
  return texts.map((text) => {
    const [, file = '', line = '', message] = /^(.*?)\((\d+),\d+\): (.*)$/s.exec(text) ?? [];
    assert(message, text);
    // The lines in between only trace the path from the outer type to the mismatch.
    const [first = '', ...more] = message.trim().split('\n');
    const cause = (more.at(-1) ?? first).trim();
    return { file, line: Number(line), message: [first, ...more.slice(-1)].join('\n'), cause };
  });
}
