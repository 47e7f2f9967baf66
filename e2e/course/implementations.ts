/** The product and the minimal example as processes. Both run their sources, as a student would. */
import { join } from 'node:path';
import type { Implementation } from '../../harness/course/cluster.ts';
import { NodeProcess } from '../../harness/support/nodes/node-process.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { commandOf, inherited, sourceProgramOf } from '../../harness/support/runtime.ts';
import { ServerProcess } from '../../src/lib/launcher/server-process.ts';

export const PRODUCT: Implementation<ServerProcess> = {
  name: 'the product',
  spawn: (role, environment) => new NodeProcess(sourceProgramOf(role), environment),
  urlAt,
};

export const MINIMAL: Implementation<ServerProcess> = {
  name: 'the minimal example',
  spawn(role, environment) {
    const source = join(import.meta.dirname, `../../examples/minimal/${role}.ts`);
    const command = commandOf(source);
    return new ServerProcess({ command, environment: { ...inherited(), ...environment } });
  },
  urlAt: (port) => `http://127.0.0.1:${port}`,
};
