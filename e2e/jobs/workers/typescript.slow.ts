/** Runs the shared scenarios with `consume` of the JavaScript client. */
import { fileURLToPath } from 'node:url';
import { CommandRun } from '../../../harness/support/command.ts';
import { commandOf } from '../../../harness/support/runtime.ts';
import { describeScenarios } from './runner.ts';

const COMMAND = commandOf(fileURLToPath(new URL('typescript-worker.ts', import.meta.url)));

describeScenarios('a JavaScript worker passes the shared scenarios', {
  kind: 'typescript',
  start: (t, url, settings, notes) =>
    new CommandRun(t, [...COMMAND, url, JSON.stringify(settings), notes], {}),
});
