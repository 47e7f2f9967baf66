/** Helpers for the tables that test each option at each call, because any call may drop an option that it forwards. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import type { ReplicatedLogClient } from '../../../../src/client.ts';
import { EventLog } from '../../../../src/events.ts';
import { python } from '../../../python/support.ts';
import type { HasUrl } from '../../../support/http/client.ts';
import { DEADLINE_MS, waitFor } from '../../../support/wait.ts';
import { DEFINITIONS } from '../../events/support.ts';

/** For a test whose call would wait for ever without its option. */
export const DEADLINE = { timeout: DEADLINE_MS };

export const createEvents = (log: ReplicatedLogClient) => new EventLog(log, DEFINITIONS);

/** Returns a time that is after all earlier appends, and not after any later append. */
export async function markTime(): Promise<Date> {
  const time = Date.now() + 2;
  await waitFor('the clock to advance', () => Date.now() > time + 1);
  return new Date(time);
}

const EVALUATOR = `
log = Log(*nodes)
for line in sys.stdin:
    try: value = eval(line)
    except Exception as error: value = type(error).__name__
    print(json.dumps(value))`;

/**
 * Starts one interpreter for a whole table, with a client in `log`. The returned function resolves
 * with the value of an expression, or the class name of its exception.
 */
export function startPython(t: TestContext, node: HasUrl, prelude = '') {
  const run = python(t, [node], prelude + EVALUATOR);
  const lines = createInterface(run.child.stdout ?? assert.fail())[Symbol.asyncIterator]();
  return async (expression: string): Promise<unknown> => {
    run.child.stdin?.write(`${expression}\n`);
    const { done, value } = await lines.next();
    return done ? assert.fail(run.errors) : JSON.parse(value);
  };
}

/** Formats the options of a JavaScript call as keyword arguments of Python. */
export function formatKeywords(options: object): string {
  return `**json.loads('${JSON.stringify(options).replace('"from":', '"from_":')}')`;
}
