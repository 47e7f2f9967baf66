/** This setting overrides `cache: 'no-store'`. */
import { log } from '../blog.js';

export const fetchCache = 'force-cache';

export async function POST(request) {
  const { messages } = await log.read({ tags: [`post:${await request.json()}`] });
  return Response.json(messages.length);
}
