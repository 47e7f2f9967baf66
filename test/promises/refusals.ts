import { ConfigError } from '../../src/lib/runtime/reader.ts';
import { describe } from '../../src/lib/runtime/start.ts';

/** Why a node of today does not start with these settings; each reason begins with the name of one. */
export function refusalsOf(...node: Parameters<typeof describe>): readonly string[] {
  try {
    describe(...node);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
}
