/** The rows of the JavaScript client: appends, reads, tails and jobs. */
import assert from 'node:assert/strict';
import { runUntilStopped } from '../consumers/queue.ts';
import { openDelivery } from './arrivals.ts';
import { connect, type Deployment } from './deployments.ts';
import {
  CALLERS_MAX,
  createMessage,
  createTag,
  type Feature,
  NAMES,
  type ReadConcern,
  type Session,
} from './feature.ts';
import { createSender, storeMessage, verifyStored } from './messages.ts';
import { runCallers, time } from './slices.ts';

const through = 'JavaScript';

export const CLIENT_FEATURES: readonly Feature[] = [
  { name: NAMES.append, through, open: openAppend },
  { name: NAMES.read, through, open: (deployment) => openRead(deployment, 'linearizable') },
  { name: NAMES.localRead, through, open: (deployment) => openRead(deployment, 'local') },
  { name: NAMES.tail, through, open: openTail },
  { name: NAMES.job, through, open: openJob },
];

async function openAppend(deployment: Deployment): Promise<Session> {
  const log = connect(deployment);
  const tag = createTag();
  const append = () => log.append(createMessage(), { tags: [tag], w: 'majority' });
  return {
    runSlice: (slice) => runCallers(() => time(append), slice),
    close: (calls) => verifyStored(deployment, tag, calls),
  };
}

async function openRead(deployment: Deployment, readConcern: ReadConcern): Promise<Session> {
  const log = connect(deployment);
  const { seq, message } = await storeMessage(deployment);
  const read = async () => {
    const { messages } = await log.read({ from: seq, limit: 1, readConcern });
    assert.deepEqual(messages, [message]);
  };
  return { runSlice: (slice) => runCallers(() => time(read), slice) };
}

async function openTail(deployment: Deployment): Promise<Session> {
  const tag = createTag();
  return openDelivery(createSender(deployment, tag), (onMessage) =>
    runUntilStopped(async (signal) => {
      try {
        for await (const { message } of connect(deployment).tail({ tags: [tag], signal }))
          onMessage(message);
      } catch (error) {
        if (error !== signal.reason) throw error;
      }
    }),
  );
}

async function openJob(deployment: Deployment): Promise<Session> {
  const tag = createTag();
  const options = { tags: [tag], concurrency: CALLERS_MAX };
  return openDelivery(createSender(deployment, tag), (onMessage) =>
    runUntilStopped((signal) =>
      connect(deployment).consume(tag, { ...options, signal }, async ({ message }) =>
        onMessage(message),
      ),
    ),
  );
}
