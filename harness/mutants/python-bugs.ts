/** Bugs in the Python client. */
import type { FeatureBugs } from './mutant.ts';

export const PYTHON_BUGS: FeatureBugs = {
  'python/replicated_log/_client.py': {
    'python: the condition of decide names no log': {
      text: '"after": history.position}',
      replacement: '"after": int(history.position.split("-")[0])}',
      guarantee: "Python's `decide` appends only to the log that it has read",
    },
    'python: decide ignores w and key': {
      text: '{**terms, **decided, "unless"',
      replacement: '{**decided, "unless"',
      guarantee: "Python's `decide` appends once, with its `w` and `key`",
    },
    'python: a filtered tail drops its query': {
      text: '_add_concern(_path(query, tags), "majority")',
      replacement: '_add_concern(_path("" if tags else query, tags), "majority")',
      guarantee: 'A Python read or tail has the read concern of its query',
    },
    'python: a read is at majority by default': {
      text: 'if "minSeq" in given else "linearizable"',
      replacement: 'if "minSeq" in given else "majority"',
      guarantee: 'A Python read is linearizable by default',
    },
  },
  'python/replicated_log/_history.py': {
    'python: decide ignores a trim': {
      text: 'if not self.allows_trim:',
      replacement: 'if False:',
      guarantee: "Python's `decide` rejects a trimmed log",
    },
  },
  'python/replicated_log/_appends.py': {
    'python: an append returns before w is met': {
      text: 'if status != 202:',
      replacement: 'if status < 300:',
      guarantee: 'A Python append waits for `w`, and its retries keep its key and conditions',
    },
    'python: an append returns at its timeout': {
      text: 'raise TimeoutError(f"{stored} stored',
      replacement: 'return receipt or TimeoutError(f"{stored} stored',
      guarantee: 'A Python write that misses `w` within its timeout raises',
    },
    'python: a result is appended at w=1': {
      text: '{**terms, "w": "majority"}',
      replacement: '{**terms, "w": 1}',
      guarantee: 'The result of a Python handler is appended at `majority`',
    },
    'python: a pending result is acknowledged': {
      text: 'attempts.end = float("inf")',
      replacement: 'return receipt',
      guarantee: 'A Python worker acknowledges a message only after its result is committed',
    },
  },
};
