/** Creates the client that all routes share, and starts a worker. */
import { ConflictError, ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import './steady-reads.js';

const log = new ReplicatedLogClient({ nodes: [process.env.LOG_URL] });
const events = new EventLog(log, {
  booked: event(({ seat }) => [`seat:${seat}`]),
  mailed: event(),
});
globalThis.shared = { events, ConflictError };
events
  .work(
    'tickets',
    { types: ['booked'] },
    { booked: ({ event, emit }) => emit({ type: 'mailed', seat: event.seat }) },
  )
  .catch((error) => {
    console.error(error);
    process.exit(1);
  });
