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
      text: '{**terms, **decision, "unless": unless}',
      replacement: '{**decision, "unless": unless}',
      guarantee: "Python's `decide` appends once, with its `w` and `key`",
    },
    'python: a filtered tail drops its query': {
      text: 'path = _path(query, tags)',
      replacement: 'path = _path("" if tags else query, tags)',
      guarantee: 'A Python read or tail has the read concern of its query',
    },
  },
  'python/replicated_log/_appends.py': {
    'python: an append returns before w is met': {
      text: 'status != 202 or',
      replacement: 'status < 300 or',
      guarantee: 'A Python append waits for `w`, and its retries keep its key and conditions',
    },
    'python: a result is appended at w=1': {
      text: '{**terms, "w": "majority"}',
      replacement: '{**terms, "w": 1}',
      guarantee: 'The result of a Python handler is appended at `majority`',
    },
    'python: a pending result is acknowledged': {
      text: 'attempts.wait_s == 0 and not is_result',
      replacement: 'attempts.wait_s == 0',
      guarantee: 'A Python worker acknowledges a message only after its result is committed',
    },
  },
};
