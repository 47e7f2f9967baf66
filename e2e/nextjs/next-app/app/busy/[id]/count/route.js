/** The server tries to make this route static, at its first request. */
import { countLikes } from '../../../count-likes.js';

export const generateStaticParams = () => [];

export async function GET(_, { params }) {
  return new Response(`current ${await countLikes((await params).id)}`);
}
