/** Bundles the scripts of web apps that use the client. */
import { join } from 'node:path';
import { build } from 'esbuild';

/** Bundles a script whose imports are relative to `src/`. Fails if it imports a module that browsers do not have. */
export async function bundle(contents: string): Promise<string> {
  const src = join(import.meta.dirname, '../../src');
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: src },
    bundle: true,
    platform: 'browser',
    format: 'esm',
    write: false,
    logLevel: 'silent',
  });
  return outputFiles[0]?.text ?? '';
}
