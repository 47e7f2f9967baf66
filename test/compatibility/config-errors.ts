import { ConfigError } from '../../src/lib/runtime/config/env-parser.ts';
import { describe } from '../../src/lib/runtime/start.ts';

/**
 * The configuration errors of a current node with these settings. Each starts with the name of a
 * setting.
 */
export function configErrorsOf(...node: Parameters<typeof describe>): readonly string[] {
  try {
    describe(...node);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
}
