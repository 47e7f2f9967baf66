/** Evaluates the rows of a table with the Python client. */
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import type { HasUrl } from '../support/http/client.ts';
import { python } from './support.ts';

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
