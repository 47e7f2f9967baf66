/** Starts a worker as the manual says for hot reloads. The test edits `VERSION` under `next dev`. */
import { log, posts } from '../../app/blog.js';

const VERSION = 'old';

// A wrapper, as for tracing, hides the properties that Next.js has added to `fetch`.
const inner = fetch;
globalThis.fetch = (...args) => inner(...args);

async function countLikes() {
  const { state } = await posts.load('reloaded');
  const response = await fetch(`${process.env.LOG_URL}/messages?tags=post:reloaded`);
  const messages = await response.json();
  return { message: `${VERSION}: loaded ${state}, fetched ${messages.length}`, tags: ['counted'] };
}

globalThis.worker?.abort();
globalThis.worker = new AbortController();
const { signal } = globalThis.worker;
log.consume('counts', { tags: ['post:reloaded'], signal }, countLikes).catch(console.error);

export default async function Page() {
  return <p>{`${VERSION}: ${(await posts.load('reloaded')).state} likes`}</p>;
}
