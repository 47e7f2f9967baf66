/** What every read waits for before its response begins: its blocks, its turn and its memory. */

import type { BlockInfo } from '../../core/log/cold-log.ts';
import type { Log } from '../../core/log/log.ts';
import { isClosed } from '../../http/inbound/closed.ts';
import { onImmediate } from '../../http/inbound/immediate-queue.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import { awaitEventOrClose } from '../../http/inbound/request-context.ts';
import { isResponseBudgetExhausted } from '../../http/memory-budget.ts';
import { BlockLease, describeBlock } from './block-lease.ts';
import { LARGE_BLOCK_BYTES, PREPARE_ATTEMPTS_MAX } from './limits.ts';
import { yieldToOthers } from './read-queue.ts';

/**
 * Resolves when a response may do a step of work that reads these entries. Seqs that are not on
 * disk are ignored. The log may change meanwhile, so the caller must check it afterwards.
 */
export async function prepareRead(res: Reply, log: Log, seqs: readonly number[]): Promise<void> {
  let lease: BlockLease | null = null;
  for (let attempt = 0; attempt < PREPARE_ATTEMPTS_MAX; attempt += 1) {
    if (seqs.some((seq) => needsLease(describeBlock(log, seq)))) {
      lease ??= new BlockLease(res, log);
      await lease.load(seqs);
    }
    await yieldToOthers();
    // A pipelined response has no socket yet, and could only buffer its chunk.
    if (!res.socket && isResponseBudgetExhausted() && !isClosed(res))
      await awaitEventOrClose(res, 'socket');
    else if (seqs.every((seq) => describeBlock(log, seq)?.isCached !== false)) break;
  }
  // The caller's scan takes over its block before that.
  if (lease !== null) onImmediate(() => lease.release());
}

function needsLease(block: BlockInfo | null): boolean {
  return block !== null && (!block.isCached || block.bytes > LARGE_BLOCK_BYTES);
}

/** A seq of the block that `log.firstSince(time)` reads; 0 if it reads none. */
export function findTimeBlock(log: Log, time: number | null): number {
  return time === null ? 0 : log.findTimeBlock(time);
}
