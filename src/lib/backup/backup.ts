/**
 * Runs a backup: copies from the best node, and resumes at another one after a failure. It prefers a
 * response that a master has confirmed, and accepts any other only if no master is available.
 */
import { isDeepStrictEqual } from 'node:util';
import { hasRetention } from '../sdk/client/admin/health.ts';
import { CancelScope } from '../sdk/client/cancel-scope.ts';
import {
  allNodesUnreachable,
  NoAnswerError,
  ProblemError,
  preferTlsError,
} from '../sdk/client/errors.ts';
import type { Transport } from '../sdk/client/transport.ts';
import type { Frame } from '../server/core/rpc.ts';
import type { BackupEnd } from '../server/replication/backup-rules.ts';
import { type BackupContents, BackupDirectory } from './backup-directory.ts';
import { explainFailure, explainRejection } from './errors.ts';
import { inspectDirectory } from './inspect.ts';
import { canConfirm, fetchBackup, listSources, reportStored, type Source } from './sources.ts';

/** How long a backup waits for a master before it accepts an unconfirmed response, in ms. */
const MASTER_WAIT_MS = 10_000;
/** How long it retries if no node has ever responded, in ms. */
const UNREACHABLE_MS = 5000;
/** How often a first backup starts again because a trim has overtaken it. */
const RESTARTS_MAX = 10;

export interface BackupOptions {
  readonly path: string;
  readonly nodes: readonly string[];
  readonly transport: Transport;
  /** How long to retry without progress, in ms. */
  readonly timeoutMs: number;
  /** Whether the backup drops the messages that the cluster has trimmed. */
  readonly followsTrims: boolean;
  readonly signal: AbortSignal;
  /** Called after each frame, with the seqs that this run copies and the last one that it has. */
  onProgress(progress: { from: number; to: number; length: number }): void;
  /** Called after each round in which all nodes have failed. */
  onRetry(error: Error, failingMs: number): void;
}

/** What `backup --json` prints. */
export interface BackupReport extends BackupContents {
  /** The number of messages that this run has added. */
  readonly added: number;
  /** The first seq that the cluster still has. */
  readonly clusterStart: number;
  /** The URL of the node that completed the backup. */
  readonly source: string;
  /** Whether a master has confirmed that the backup has every message that was committed before it. */
  readonly confirmed: boolean;
}

export interface BackupResult {
  readonly report: BackupReport;
  /** Another node's consumers can be ahead of its commit index. */
  readonly isFromMaster: boolean;
}

/**
 * @throws BackupRejection, StorageError or a 4xx ProblemError at once; NoAnswerError or a 5xx ProblemError
 *   after `timeoutMs`; the reason of the signal if it aborts
 */
export async function backUp(options: BackupOptions): Promise<BackupResult> {
  let run: BackupRun | undefined;
  try {
    run = new BackupRun(options);
    return await run.copyWithRetries();
  } catch (error) {
    throw explainFailure(error);
  } finally {
    await run?.close();
  }
}

class BackupRun {
  readonly #options: BackupOptions;
  readonly #scope: CancelScope;
  /** Whether this run has found nothing to preserve in the directory. */
  #isFirst: boolean;
  readonly #inspectedEnd: BackupEnd | null;
  /** Where the next response must continue; null to start a new backup. */
  #end: BackupEnd | null;
  /** Opened only when a node has accepted the backup. */
  #directory: BackupDirectory | null = null;
  #added = 0;
  #restarts = 0;
  #hasReachedNode = false;
  #hasRetention = false;
  #progressAt = performance.now();

  constructor(options: BackupOptions) {
    this.#options = options;
    const { end, isBlank } = inspectDirectory(options.path);
    this.#inspectedEnd = end;
    this.#end = end;
    this.#isFirst = isBlank;
    this.#scope = new CancelScope([options.signal]);
  }

  async copyWithRetries(): Promise<BackupResult> {
    const { transport, timeoutMs, onRetry, path } = this.#options;
    for (let failures = 1; ; failures += 1) {
      const progressAt = this.#progressAt;
      const outcome = await this.#tryNodes();
      if (!(outcome instanceof Error)) return outcome;
      this.#scope.throwIfOver();
      if (this.#isOvertaken(outcome)) this.#restart();
      else if (isPermanent(outcome))
        throw explainRejection(outcome, path, this.#end, this.#hasRetention);
      if (this.#progressAt !== progressAt) failures = 1;
      const limitMs = this.#hasReachedNode ? timeoutMs : Math.min(timeoutMs, UNREACHABLE_MS);
      if (this.#stalledMs >= limitMs) throw outcome;
      onRetry(outcome, this.#stalledMs);
      await this.#scope.sleep(transport.backoffMs(failures));
    }
  }

  async close(): Promise<void> {
    this.#scope.close();
    await this.#directory?.close();
  }

  get #stalledMs(): number {
    return performance.now() - this.#progressAt;
  }

  /** Tries each node once. Returns the result, or the failure that explains most. */
  async #tryNodes(): Promise<BackupResult | Error> {
    const { transport, nodes, timeoutMs } = this.#options;
    const { sources, failures } = await listSources(transport, this.#scope, nodes);
    if (sources.length === 0)
      return allNodesUnreachable(nodes, failures.reduceRight(preferTlsError));
    this.#hasReachedNode = true;
    this.#hasRetention = sources.some(
      ({ health }) => health.role === 'master' && hasRetention(health.limits),
    );
    const confirming = sources.filter(canConfirm);
    const errors: Error[] = [];
    for (const source of confirming) {
      const outcome = await this.#tryNode(source, true);
      // The master's rejection holds for the cluster.
      if (!(outcome instanceof Error) || isPermanent(outcome)) return outcome;
      errors.push(outcome);
    }
    const mayHaveMaster = failures.length > 0 || errors.length > 0;
    if (mayHaveMaster && this.#stalledMs < Math.min(MASTER_WAIT_MS, timeoutMs))
      return errors[0] ?? (failures[0] as Error);
    const unconfirmedErrors: Error[] = [];
    for (const source of sources) {
      const outcome = await this.#tryNode(source, false);
      if (!(outcome instanceof Error)) return outcome;
      unconfirmedErrors.push(outcome);
    }
    const transient = [...unconfirmedErrors, ...errors].find((error) => !isPermanent(error));
    return transient ?? (unconfirmedErrors[0] as Error);
  }

  /** Returns the failure of the node, and throws any other. */
  async #tryNode(source: Source, mustConfirm: boolean): Promise<BackupResult | Error> {
    try {
      return await this.#copy(source, mustConfirm);
    } catch (error) {
      this.#scope.throwIfOver();
      if (error instanceof ProblemError || error instanceof NoAnswerError) return error;
      throw error;
    }
  }

  async #copy(source: Source, mustConfirm: boolean): Promise<BackupResult> {
    const { transport, followsTrims, onProgress } = this.#options;
    const { url, health } = source;
    const frames = fetchBackup(transport, this.#scope, url, this.#end, mustConfirm);
    try {
      const head = (await frames.next()).value as Frame;
      const directory = await this.#open();
      if (directory === null) return await this.#copy(source, mustConfirm);
      directory.begin(head, this.#end === null);
      this.#end = directory.end;
      for await (const frame of frames) {
        directory.append(frame);
        this.#end = directory.end as BackupEnd;
        this.#added += frame.messages.ends.length;
        this.#progressAt = performance.now();
        const { length } = this.#end;
        onProgress({ from: length + 1 - this.#added, to: head.committed as number, length });
      }
      const { start: clusterStart = 1 } = head;
      const contents = await directory.finish(head, mustConfirm, followsTrims ? clusterStart : 1);
      await reportStored(transport, this.#scope, url);
      const report = {
        ...contents,
        added: this.#added,
        clusterStart,
        source: url,
        confirmed: mustConfirm,
      };
      return { report, isFromMaster: health.role === 'master' };
    } finally {
      await frames.return(undefined);
    }
  }

  /**
   * Returns null if the backup does not end where `inspectDirectory` found it to end, so that the request
   * must be repeated. Another run may have finished since, or a power failure may have torn an older segment.
   */
  async #open(): Promise<BackupDirectory | null> {
    if (this.#directory !== null) return this.#directory;
    this.#directory = await BackupDirectory.open(this.#options.path);
    const { end } = this.#directory;
    if (isDeepStrictEqual(end, this.#inspectedEnd)) return this.#directory;
    this.#end = end;
    this.#isFirst &&= end === null;
    return null;
  }

  /** A first backup has nothing to preserve yet, so it can start again where the log now begins. */
  #isOvertaken(error: Error): boolean {
    const isTrimmed = error instanceof ProblemError && error.problem === 'trimmed';
    return isTrimmed && this.#isFirst && this.#restarts < RESTARTS_MAX;
  }

  #restart(): void {
    this.#restarts += 1;
    this.#end = null;
    this.#added = 0;
  }
}

/** Whether a retry would get the same rejection. */
function isPermanent(error: Error): boolean {
  if (!(error instanceof ProblemError) || error.status >= 500) return false;
  return ![408, 421, 429].includes(error.status);
}
