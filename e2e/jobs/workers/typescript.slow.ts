/** Runs the shared scenarios with `consume` of the JavaScript client. */
import { join } from 'node:path';
import { CommandRun } from '../../../harness/support/command.ts';
import { commandOf } from '../../../harness/support/runtime.ts';
import { describeScenarios } from './runner.ts';

const COMMAND = commandOf(join(import.meta.dirname, 'typescript-worker.ts'));

describeScenarios('a JavaScript worker passes the shared scenarios', {
  kind: 'typescript',
  start: (t, url, settings, notes) =>
    new CommandRun(t, [...COMMAND, url, JSON.stringify(settings), notes], {}),
});
