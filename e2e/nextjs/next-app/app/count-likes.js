/** Concurrent reads and a load, which could share a request. */
import { log, posts } from './blog.js';

export async function countLikes(post) {
  const read = async () => (await log.read({ tags: [`post:${post}`] })).messages.length;
  const load = async () => (await posts.load(post)).state;
  return (await Promise.all([read(), read(), load()])).join();
}
