/**
 * Starts `main.ts` on this Node from version 24 on, and otherwise on the pinned one: Node 20 cannot load TypeScript, and
 * Node 22 strips the types again in each process. If the pinned Node is unavailable, or with `TEST_THIS_NODE=1`, it
 * uses this one, with tsx if needed.
 */
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';
import { endTogether } from './end-together.mjs';

// Tests and their nodes inherit it, and so compile each source only once.
process.env.NODE_COMPILE_CACHE ??= resolve('node_modules/.cache/v8');
// `test/stock-command.test.mjs` must not hand over to the runner again.
process.env.TEST_RUNNER = '1';
await endTogether(chooseNode);
await import('./main.ts');

async function chooseNode() {
  const loader = process.features.typescript ? [] : ['--import', import.meta.resolve('tsx')];
  const thisNode = [process.execPath, ...loader];
  const isFast = Number.parseInt(process.versions.node, 10) >= 24;
  if (isFast || process.env.TEST_THIS_NODE === '1') return thisNode;
  try {
    await import('tsx');
    const { openNode, PINNED_NODE } = await import('../platforms/platforms.ts');
    const { command, env } = await openNode(PINNED_NODE, { isOptional: true });
    execFileSync(command[0], ['--version'], { stdio: 'pipe' });
    console.log(
      `Using Node ${PINNED_NODE}, which is faster. TEST_THIS_NODE=1 uses ${process.versions.node}.`,
    );
    Object.assign(process.env, env);
    return [command[0]];
  } catch (error) {
    console.log(
      `Using Node ${process.versions.node}, because the pinned one is unavailable: ${error.message}`,
    );
    return thisNode;
  }
}
