/** Middleware runs in the edge runtime, where `process.getBuiltinModule` throws. */
import { ReplicatedLogClient } from 'replicated-log';

export const config = { matcher: '/middleware' };

export async function middleware() {
  const { role } = await new ReplicatedLogClient({ nodes: [process.env.LOG_URL] }).health();
  return Response.json({ runtime: process.env.NEXT_RUNTIME, role });
}
