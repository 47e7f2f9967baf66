/** A command for an entity that pages load. */
import { posts } from '../blog.js';

export async function POST(request) {
  const post = await request.json();
  await posts.decide(post, () => ({ type: 'liked', post }));
  return Response.json(await posts.load(post));
}
