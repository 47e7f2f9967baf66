/** The permanent failures of a backup, and the advice for each. */

import { NoAnswerError, ProblemError } from '../sdk/client/errors.ts';
import type { BackupEnd } from '../server/replication/backup-rules.ts';
import { CorruptFileError, EXIT_DAMAGED, StorageError } from '../server/storage/disk.ts';

/** A backup or a restore is impossible with these directories or this cluster. */
export class BackupRejection extends Error {}

const ADVICE = 'Keep this directory, and back up into a new one';

const STREAMS_ADVICE =
  'Streams gateways trim the log, so a cluster for streams needs the script in docs/operate/streams.md#backups';

/**
 * Words a node's rejection of a backup that ends at `end`. Returns any other error unchanged.
 * @param hasRetention whether the master reports a `RETAIN_*` setting
 */
export function explainRejection(
  error: unknown,
  path: string,
  end: BackupEnd | null,
  hasRetention: boolean,
): unknown {
  if (!(error instanceof ProblemError)) return error;
  const { problem, fields } = error;
  const reject = (message: string) => new BackupRejection(message, { cause: error });
  if (problem === 'not-found')
    return reject('the nodes have no GET /backup: check --nodes, and the routes of any proxy');
  if (problem === 'unauthorized')
    return reject(
      '401 unauthorized: set READ_TOKEN to a valid token; API_TOKEN and APPEND_TOKEN take precedence',
    );
  if (end === null) return error;
  if (problem === 'log-mismatch') {
    const logs = `${end.logId}, but the cluster has ${fields.logId}`;
    return reject(
      `${path} is a backup of another log: it has ${logs}. ${ADVICE}. After a restore, a backup always needs a new directory`,
    );
  }
  if (problem === 'trimmed') {
    const gap = `it ends at seq ${end.length}, and the cluster has trimmed all messages before seq ${fields.start}`;
    if (hasRetention) return reject(`retention has overtaken ${path}: ${gap}. ${ADVICE}`);
    return reject(`a trim has overtaken ${path}: ${gap}. ${ADVICE}. ${STREAMS_ADVICE}`);
  }
  if (problem !== 'diverged') return error;
  const cause = 'the cluster has been restored from an older backup, or has lost messages';
  return reject(
    `${path} has a message at seq ${end.length} that the cluster lacks: ${cause}. ${ADVICE}`,
  );
}

/** Replaces the advice for a node's operator. Returns any other error unchanged. */
export function explainFailure(error: unknown): unknown {
  if (error instanceof CorruptFileError)
    return new StorageError(EXIT_DAMAGED, `${error.path}: ${error.problem}. ${ADVICE}`);
  if (error instanceof ProblemError && error.problem === 'not-ready') {
    const advice = 'If no master can start, stop a node and copy its DATA_DIR instead';
    return new NoAnswerError(`no node can send a backup: ${error.detail}. ${advice}`, {
      cause: error,
    });
  }
  return error;
}
