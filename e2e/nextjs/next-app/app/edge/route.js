/** Appends and reads in the edge runtime. */
import { ReplicatedLogClient } from 'replicated-log';

export const runtime = 'edge';

export async function POST(request) {
  const log = new ReplicatedLogClient({ nodes: [process.env.LOG_URL] });
  const { seq } = await log.append(await request.text());
  const { messages } = await log.read({ from: seq });
  return Response.json({ runtime: process.env.NEXT_RUNTIME, messages });
}
