/**
 * The protocol's Yjs server and provider on a real gateway. After each 1 MiB of updates, that server
 * writes a snapshot of the document, and reads the later updates from the snapshot's offset plus 1.
 */
import assert from 'node:assert/strict';
import { it, mock, type TestContext } from 'node:test';
import { YjsProvider } from '@durable-streams/y-durable-streams';
import { YjsServer } from '@durable-streams/y-durable-streams/server';
import { Doc } from 'yjs';
import { senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

interface DocumentOptions {
  readonly docId: string;
  readonly liveMode?: 'sse' | 'long-poll';
}

const SERVICE = 'app';
/** An edit that exceeds the server's default threshold for a snapshot. */
const LARGE_EDIT = 'x'.repeat(1024 * 1024);

async function startYjsServer(t: TestContext, dsServerUrl: string): Promise<YjsServer> {
  const server = new YjsServer({ dsServerUrl, port: 0 });
  await server.start();
  t.after(() => server.stop());
  return server;
}

/** A user who has the document open. */
class Editor {
  readonly docId: string;
  readonly #doc = new Doc();
  readonly #provider: YjsProvider;
  #error: Error | undefined;

  constructor(t: TestContext, server: YjsServer, options: DocumentOptions) {
    this.docId = options.docId;
    const baseUrl = `${server.url}/v1/yjs/${SERVICE}`;
    this.#provider = new YjsProvider({ doc: this.#doc, baseUrl, ...options });
    this.#provider.on('error', (error) => {
      this.#error ??= error;
    });
    t.after(() => this.#provider.destroy());
  }

  /** The document, with each large edit shortened so that a failure is readable. */
  get text(): string {
    return this.#doc.getText().toString().replaceAll(LARGE_EDIT, '<large>');
  }

  async append(edit: string): Promise<void> {
    const text = this.#doc.getText();
    text.insert(text.length, edit);
    await this.#provider.flush();
  }

  untilSynced(): Promise<void> {
    return this.#until('the provider to sync', () => this.#provider.synced);
  }

  untilText(text: string): Promise<void> {
    return this.#until(`the text ${text}`, () => this.text === text);
  }

  async #until(what: string, isMet: () => boolean): Promise<void> {
    await waitFor(what, () => this.#error !== undefined || isMet());
    assert.ifError(this.#error);
  }
}

async function openDocument(t: TestContext, server: YjsServer, options: DocumentOptions) {
  const editor = new Editor(t, server, options);
  await editor.untilSynced();
  return editor;
}

/** Makes a large edit, and resolves with the offset of the snapshot that it causes. */
async function causeSnapshot(server: YjsServer, editor: Editor): Promise<string> {
  const readState = () => server.getDocumentState(SERVICE, editor.docId);
  const previous = readState()?.snapshotOffset;
  await editor.append(LARGE_EDIT);
  return waitFor('a snapshot', () => {
    const state = readState();
    return state?.compacting === false && state.snapshotOffset !== previous && state.snapshotOffset;
  });
}

it('a Yjs document', async (suite) => {
  // The server logs each snapshot, and an error for each live read when the gateway stops.
  mock.method(console, 'log', () => {});
  suite.after(() => mock.method(console, 'error', () => {}));
  const { master } = await startCluster(suite, { count: 1 });
  const gateway = await startGateway(suite, [master]);
  const server = await startYjsServer(suite, gateway.url);
  const deleteStream = async (name: string) => {
    const path = `/v1/stream/yjs/${SERVICE}/docs/${name}`;
    assert.equal((await senderTo(gateway)('DELETE', path)).summary, '204');
  };

  for (const liveMode of ['sse', 'long-poll'] as const) {
    await suite.test(`opens whole and syncs after each snapshot, with ${liveMode}`, async (t) => {
      const options = { docId: liveMode, liveMode };
      const author = await openDocument(t, server, options);

      for (const round of [1, 2, 3]) {
        await author.append(`before ${round};`);
        await causeSnapshot(server, author);
        // The incremented offset is beyond the end of the stream.
        const early = await openDocument(t, server, options);
        assert.equal(early.text, author.text);

        await author.append(`after ${round};`);
        // It is now inside the first update after the snapshot.
        const late = await openDocument(t, server, options);
        assert.equal(late.text, author.text);

        await late.append(`reply ${round};`);
        await early.untilText(late.text);
        await author.untilText(late.text);
      }

      const rounds = [1, 2, 3].map((n) => `before ${n};<large>after ${n};reply ${n};`);
      assert.equal(author.text, rounds.join(''));
    });
  }

  await suite.test('with two snapshots opens whole and syncs at a new Yjs server', async (t) => {
    const options = { docId: 'moved' };
    const author = await openDocument(t, server, options);
    for (const edit of ['one', 'two']) {
      await author.append(edit);
      await causeSnapshot(server, author);
    }
    await author.append('three');

    const reader = await openDocument(t, await startYjsServer(suite, gateway.url), options);

    assert.equal(reader.text, 'one<large>two<large>three');
    await reader.append('four');
    await author.untilText('one<large>two<large>threefour');
  });

  // Each snapshot is a stream of its own, which open editors do not read, so it can expire first.
  await suite.test('opens empty after the next snapshot if its snapshot is gone', async (t) => {
    const options = { docId: 'expired' };
    const author = await openDocument(t, server, options);
    await author.append('one');
    const offset = await causeSnapshot(server, author);
    await deleteStream(`expired/.snapshots/${offset}_snapshot`);
    await causeSnapshot(server, author);

    const reader = await openDocument(t, server, options);

    assert.equal(author.text, 'one<large><large>');
    assert.equal(reader.text, '');

    await t.test('and whole at a new Yjs server after its index is deleted', async (t) => {
      await deleteStream('expired/.index');

      const recovered = await openDocument(t, await startYjsServer(suite, gateway.url), options);

      assert.equal(recovered.text, 'one<large><large>');
    });
  });
});
