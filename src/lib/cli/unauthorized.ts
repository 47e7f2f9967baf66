/** Rewords a node's 401, which names a header, for users of the command, who set a variable. */

import { ProblemError } from '../../client.ts';
import { envVar } from './cluster.ts';

/** The variables with client tokens, in the order in which a command chooses among them. */
const CLIENT_VARIABLES = ['API_TOKEN', 'APPEND_TOKEN', 'READ_TOKEN'];

/** A 401 that has been reworded. */
class TokenError extends ProblemError {}

/**
 * Returns any other error unchanged.
 * @param needed the variables whose token has the right for the request
 * @param sources the variables from which the request took its token
 */
export function explainUnauthorized(
  error: unknown,
  needed = 'API_TOKEN',
  sources: readonly string[] = CLIENT_VARIABLES,
): unknown {
  if (!(error instanceof ProblemError) || error instanceof TokenError) return error;
  const { status, problem, fields } = error;
  if (problem !== 'unauthorized') return error;
  const sent = sources.find((name) => envVar(name) !== undefined);
  const detail =
    sent === undefined
      ? `the node needs a token; set ${needed}`
      : `the node rejects the token in ${sent}; set it to the value that the nodes have`;
  return new TokenError(status, problem, detail, fields);
}
