/** Uses the client of instrumentation.js with the error classes of this bundle. */
import { ConflictError } from 'replicated-log';
import { InvalidEventError } from 'replicated-log/events';

export async function GET() {
  const events = [];
  for await (const { event } of globalThis.shared.events.readAll()) events.push(event);
  return Response.json(events);
}

export async function POST(request) {
  const { shared } = globalThis;
  const event = await request.json();
  try {
    const unless = { tags: [`seat:${event.seat}`], after: 0 };
    const { seq } = await shared.events.append(event, { unless });
    return Response.json({ seq });
  } catch (error) {
    if (error instanceof InvalidEventError) return Response.json({ error: 'invalid' });
    if (!(error instanceof ConflictError)) throw error;
    return Response.json({ error: 'taken', isSameClass: ConflictError === shared.ConflictError });
  }
}
