/**
 * A fixture for `end-together.test.ts`: starts a node, writes its pid to `PID_FILE`, and never
 * finishes.
 */
import { writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { startSecondary } from '../support/nodes/cluster.ts';

it('does not end', async (t) => {
  const { pid } = await startSecondary(t);
  writeFileSync(process.env.PID_FILE as string, `${pid}`);
  await new Promise(() => {});
});
