/**
 * Starts `main.ts` on a Node that can load TypeScript: this one from 22.18 on, otherwise the pinned one.
 * If that does not start, or with `TEST_TSX=1`, this one loads tsx.
 */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { endTogether } from './end-together.mjs';

// Tests and their nodes inherit it, and so compile each source only once.
process.env.NODE_COMPILE_CACHE ??= resolve('node_modules/.cache/v8');
await endTogether(chooseNode);
await import('./main.ts');

async function chooseNode() {
  const withTsx = [process.execPath, '--import', import.meta.resolve('tsx')];
  if (process.env.TEST_TSX === '1') return withTsx;
  if (process.features.typescript) return [process.execPath];
  try {
    await import('tsx');
    const { openNode, PINNED_NODE } = await import('../platforms/platforms.ts');
    const { command, env } = await openNode(PINNED_NODE);
    execFileSync(command[0], ['--version'], { stdio: 'pipe' });
    console.log(`Node ${process.versions.node} cannot load TypeScript: using ${PINNED_NODE}.`);
    Object.assign(process.env, env);
    return [command[0]];
  } catch (error) {
    console.log(`Using tsx, which is slower. The pinned Node did not start: ${error.message}`);
    return withTsx;
  }
}
