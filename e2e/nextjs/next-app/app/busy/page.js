/** The build finds that this page is dynamic. */
import { unstable_cache } from 'next/cache';
import { countLikes } from '../count-likes.js';

export default async function Page() {
  const current = await countLikes('dynamic');
  return <p>{`cached ${await unstable_cache(countLikes)('dynamic')}; current ${current}`}</p>;
}
