/** The server tries to render this page statically, at its first request. */
import { posts } from '../../blog.js';

export const generateStaticParams = () => [];

export default async function Page({ params }) {
  return <p>{`${(await posts.load((await params).id)).state} likes`}</p>;
}
