/** The build tries to render this page statically. */
import { posts } from '../blog.js';

export default async function Page() {
  return <p>{`${(await posts.load('home')).state} likes`}</p>;
}
