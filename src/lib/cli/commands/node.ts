/**
 * `replicated-log master` and `replicated-log secondary`: run a node, as `src/master.ts` and
 * `src/secondary.ts` do.
 */
import { watchParent } from '../../launcher/parent.ts';
import { nodeHelp } from '../../server/runtime/config/help/variables.ts';
import type { Command, Options } from '../command.ts';

/** Defines the command that runs a node in this role. */
function nodeCommand(
  name: 'master' | 'secondary',
  summary: string,
  options: Options = {},
): Command {
  return {
    name,
    summary,
    operands: '',
    options,
    notes: nodeHelp(),

    async run(call) {
      // Imported lazily, so that other commands do not load the server.
      const { startFrom } = await import('../../server/runtime/start.ts');
      // A node of `demo` shuts down gracefully with its parent.
      watchParent(() => process.kill(process.pid, 'SIGTERM'));
      if (call.isJson) process.env.LOG_FORMAT = 'json';
      const join = call.text('join');
      // The scheme is optional.
      if (join !== undefined) process.env.JOIN = join.includes('://') ? join : `http://${join}`;
      await startFrom(name, process.env);
      return new Promise(() => {});
    },
  };
}

export const master = nodeCommand(
  'master',
  'run a master, or a member of a cluster that elects its master',
);
export const secondary = nodeCommand(
  'secondary',
  'run a secondary, or a read replica with --join',
  {
    join: { value: 'URL', help: "join this node's cluster as a read replica; same as JOIN" },
  },
);
