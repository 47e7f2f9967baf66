/** Concurrent reads under `next dev`, whose cache for hot reloads also stores a POST. */
import { countLikes } from '../../../../app/count-likes.js';

export default async function Page({ params }) {
  return <p>{`current ${await countLikes((await params).id)}`}</p>;
}
