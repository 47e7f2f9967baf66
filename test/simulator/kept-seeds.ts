/**
 * Seeds that once found a bug, by kind of cluster, each with a description of the bug. They always
 * run.
 */
import type { Kind } from './cluster.ts';

export const KEPT_SEEDS: Readonly<Record<Kind['name'], ReadonlyMap<number, string>>> = {
  '': new Map([
    [
      20_004_706,
      'a master of four nodes lost its disk, took an epoch that was older than one that it had forgotten, and what it wrote was lost',
    ],
    [
      761_630_821,
      'all was trimmed, so a new master with a slow clock gave a message an earlier time than those before it had',
    ],
    [
      1_790_000_535,
      'the last node of an old log came back, and its log won over the one that the others had begun since',
    ],
  ]),
  elections: new Map([
    [
      1_720_006_670,
      'a member had lost its disk, heard an old list that named it alone, and began another log',
    ],
    [
      1_770_012_264,
      'whoever took over after an accepted loss met a newer list of members, and stepped down',
    ],
  ]),
};
