/** The server tries to render this page statically. Its cached reads succeed in that render. */
import { unstable_cache } from 'next/cache';
import { countLikes } from '../../count-likes.js';

export const generateStaticParams = () => [];

export default async function Page({ params }) {
  const { id } = await params;
  const cached = await unstable_cache(countLikes)(id);
  return <p>{`cached ${cached}; current ${await countLikes(id)}`}</p>;
}
