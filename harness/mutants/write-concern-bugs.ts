/** Bugs with which a writer reports success before a majority has stored its write. */
import type { FeatureBugs } from './mutant.ts';

const guarantee = 'A write that reports success survives a failover, whatever ends its wait';

export const WRITE_CONCERN_BUGS: FeatureBugs = {
  'src/lib/cli/commands/append.ts': {
    'false success: the CLI exits with 0 after a pending append of stdin': {
      text: "isAcked = appender.last?.status !== 'pending';",
      replacement: 'isAcked = true;',
      guarantee,
    },
  },
  'src/lib/sdk/events/entities/commit.ts': {
    'false success: an entity waits only a second for a majority': {
      text: "unless, w: 'majority',",
      replacement: "unless, w: 'majority', waitMs: 1000,",
      guarantee,
    },
  },
  'src/lib/sdk/postgres/append-rows.ts': {
    'false success: a relay records an interrupted append as sent': {
      text: "Outcome => ({ kind: 'interrupted', error });",
      replacement: "Outcome => ({ kind: 'sent', seq: 1 });",
      guarantee,
    },
  },
};
