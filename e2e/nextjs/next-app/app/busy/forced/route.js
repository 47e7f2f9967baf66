/** This setting also caches a POST, such as a request that reads share. */
import { countLikes } from '../../count-likes.js';

export const fetchCache = 'force-cache';

export async function GET(request) {
  return new Response(`current ${await countLikes(request.nextUrl.searchParams.get('post'))}`);
}
