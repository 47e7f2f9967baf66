/** Bugs in the default read concerns of the JavaScript client and the CLI, and in a member's read index. */
import type { FeatureBugs } from './mutant.ts';

export const READ_CONCERN_BUGS: FeatureBugs = {
  'src/lib/sdk/client/options.ts': {
    'read concern: a read is served by a node that lags': {
      text: "minSeq > 0 ? 'majority' : 'linearizable'",
      replacement: "'majority'",
      guarantee: 'A read is linearizable by default',
    },
    'read concern: a read with minSeq is local': {
      text: "minSeq > 0 ? 'majority'",
      replacement: "minSeq > 0 ? 'local'",
      guarantee: 'A read with `minSeq` has only committed entries by default',
    },
    'read concern: afterMyWrites weakens a read before any append': {
      text: 'resolveConcern(options, required.minSeq)',
      replacement: 'resolveConcern(options, afterMyWrites ? 1 : minSeq)',
      guarantee: 'A read with no seq to wait for is linearizable by default',
    },
  },
  'src/lib/server/replication/shared-read-index.ts': {
    'read concern: a read joins a request for the read index that is in flight': {
      text: 'fetchReadIndex(this.#node, deadline - now, this.#electionWaitMs, abandoned.signal).then(',
      replacement:
        '(this.inFlight ??= fetchReadIndex(this.#node, deadline - now, this.#electionWaitMs, abandoned.signal).finally(() => { this.inFlight = null; })).then(',
      guarantee: 'A read uses only a read index that was requested after it arrived',
    },
  },
  'src/lib/server/api/read/read-lines.ts': {
    'read concern: a line relies on the read index of an earlier line': {
      text: 'url: path,',
      replacement: "url: index === 0 ? path : path.replace('=linearizable', '=majority'),",
      guarantee: 'Each line of `POST /reads` takes its own read index',
    },
  },
  'src/lib/sdk/client/read/read-coalescer.ts': {
    'read concern: a page of Next.js reads with a line, and is built only once': {
      text: ' || isInRender()',
      guarantee: 'A read in a render of Next.js never shares a request',
    },
  },
  'src/lib/sdk/client/client.ts': {
    'read concern: get is local': {
      text: 'resolveConcern(options)',
      replacement: "resolveConcern({ readConcern: 'local', ...options })",
      guarantee: '`get` is linearizable by default',
    },
  },
  'src/lib/sdk/client/read/tail.ts': {
    'read concern: a tail is local': {
      text: "options.readConcern ?? 'majority'",
      replacement: "options.readConcern ?? 'local'",
      guarantee: 'A tail yields only committed entries by default',
    },
  },
  'src/lib/cli/commands/read.ts': {
    'read concern: the command exports the log of a node that lags': {
      text: "?? 'linearizable'",
      replacement: "?? 'local'",
      guarantee: 'The command `read` prints every acknowledged message by default',
    },
  },
  'src/lib/sdk/client/read/tail-monitor.ts': {
    'read concern: a tail that waits for a majority is silent': {
      text: ', this.#checkCommits()',
      guarantee: 'A tail reports entries that stay uncommitted',
    },
  },
};
