/** A test helper that collects configuration problems. */
import assert from 'node:assert/strict';
import {
  ConfigError,
  type Environment,
} from '../../../../src/lib/server/runtime/config/env-parser.ts';

type Read = (env: Environment, isTerminal: boolean) => object;

/** Returns all problems of an environment; empty if it is valid. */
export function problemsOf(read: Read, env: Environment): readonly string[] {
  try {
    read(env, false);
    return [];
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    assert.equal(error.message, error.problems.join('\n'));
    return error.problems;
  }
}
