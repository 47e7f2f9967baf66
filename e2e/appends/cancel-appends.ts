/** Appends at the given port, where no node listens, and cancels the appends at the first retry. */
import { ReplicatedLogClient } from '../../src/client.ts';

const end = new AbortController();
const log = new ReplicatedLogClient({ nodes: process.argv.slice(2), onRetry: () => end.abort() });
await Promise.allSettled(['a', 'b'].map((text) => log.append(text, { signal: end.signal })));
