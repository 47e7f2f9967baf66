/** The row of Durable Streams: appends to one stream, by the protocol's client through a gateway. */
import { DurableStream } from '@durable-streams/client';
import { startGateway } from '../measure/gateway.ts';
import { createMessage, type Feature } from './feature.ts';
import { verifyDistinct } from './messages.ts';
import { runCallers, time } from './slices.ts';

export const STREAM_FEATURE: Feature = {
  name: "a stream's append",
  through: 'JavaScript',
  async open({ nodes }) {
    const gateway = await startGateway(nodes);
    const url = `${gateway.url}/s`;
    const stream = await DurableStream.create({ url, contentType: 'application/json' });
    const append = () => stream.append(JSON.stringify(createMessage()));
    return {
      runSlice: (slice) => runCallers(() => time(append), slice),
      async close(calls) {
        verifyDistinct(await (await stream.stream({ live: false })).json<string>(), calls);
        await gateway.stop();
      },
    };
  },
};
