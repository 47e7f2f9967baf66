/** The manual's production worker on an OS that, like Windows, has no fork and few signals. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { PACKAGES, PYTHON, skip } from '../../harness/python/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

/** Runs before the client is imported. Mocks replace Django and the shop, whose job stops the worker. */
const PRELUDE = `
import os, signal, sys
vars(os).pop("fork", None), vars(os).pop("register_at_fork", None)
vars(signal).pop("SIGHUP", None), vars(signal).pop("SIGQUIT", None)
from unittest import mock
sys.modules.update({name: mock.Mock() for name in ("django", "django.db", "shop", "shop.jobs")})
sys.modules["shop.jobs"].send_receipt = lambda _: stop.set() or {"message": "receipt", "tags": []}
`;

it("the manual's Python worker runs without os.register_at_fork", { skip }, async (t) => {
  const examples = examplesOf(textOf('docs/reference/python.md'));
  const worker = examples.find(({ text }) => text.includes('import django\n')) ?? assert.fail();
  const master = await startRecovered(t, []);
  await mustAppend(master, { message: 'order', tags: ['paid'] });
  const env = { PYTHONPATH: PACKAGES, NODES: master.url };
  await new CommandRun(t, [PYTHON, '-c', PRELUDE + worker.text], env).succeeded();
  assert.deepEqual(await messages(master), ['order', 'receipt']);
});
