import { ConfigError } from '../../src/lib/server/runtime/config/env-parser.ts';
import { parseConfig } from '../../src/lib/server/runtime/start.ts';

/**
 * The configuration errors of a current node with these settings. Each starts with the name of a
 * setting.
 */
export function configErrorsOf(...node: Parameters<typeof parseConfig>): readonly string[] {
  try {
    parseConfig(...node);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
}
