/** Rewords a node's 401, which names a header, for users of the command, who set a variable. */

import { ProblemError } from '../../client.ts';
import { envVar } from './cluster.ts';

/** The variables with client tokens, in the order in which a command chooses among them. */
const CLIENT_VARIABLES = ['API_TOKEN', 'APPEND_TOKEN', 'READ_TOKEN'];

/** A 401 that has been reworded. */
class TokenError extends ProblemError {}

/**
 * Returns any other error unchanged.
 * @param needed the variable for the least token that has the right for the request
 * @param sources the variables from which the request took its token
 */
export function explainUnauthorized(
  error: unknown,
  needed: string,
  sources: readonly string[] = CLIENT_VARIABLES,
): unknown {
  if (!(error instanceof ProblemError) || error instanceof TokenError) return error;
  const { status, problem, fields } = error;
  if (problem !== 'unauthorized') return error;
  const sent = sources.find((name) => envVar(name) !== undefined);
  const detail =
    sent === undefined
      ? `the node needs a token; set ${needed}`
      : `the node rejects the token in ${sent}; check that it is correct, and not revoked`;
  return new TokenError(status, problem, detail, fields);
}
