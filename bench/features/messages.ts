/** Stores and verifies messages through the JavaScript client, for the rows of every interface. */
import type { Send } from './arrivals.ts';
import { connect, type Deployment } from './deployments.ts';
import { createMessage } from './feature.ts';

/** Appends the message that a row reads. */
export async function storeMessage(deployment: Deployment) {
  const message = createMessage();
  const { seq } = await connect(deployment).append(message, { w: 'all' });
  return { seq, message };
}

/** Returns a sender with its own client. The time counts from the call of `append`. */
export function createSender(deployment: Deployment, tag: string): Send {
  const log = connect(deployment);
  return async (message) => {
    const sentAt = performance.now();
    await log.append(message, { tags: [tag], w: 'majority' });
    return sentAt;
  };
}

/** Rejects unless exactly `count` messages have the tag, all of them different. */
export async function verifyStored(
  deployment: Deployment,
  tag: string,
  count: number,
): Promise<void> {
  verifyDistinct((await connect(deployment).read({ tags: [tag] })).messages, count);
}

/** Throws unless there are exactly `count` messages, all of them different. */
export function verifyDistinct(messages: readonly string[], count: number): void {
  const distinct = new Set(messages).size;
  if (messages.length === count && distinct === count) return;
  throw new Error(
    `expected ${count} messages; got ${messages.length}, ${distinct} of them distinct`,
  );
}
