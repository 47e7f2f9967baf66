/**
 * `replicated-log streams`: runs a gateway that serves the Durable Streams protocol from a
 * cluster's log.
 */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Logger } from '../../runtime/logger.ts';
import { handleSignals, obeyNohup } from '../../runtime/signals.ts';
import { keepYoungObjectsApart } from '../../runtime/young-objects.ts';
import type { Connect } from '../../streams/follower.ts';
import type { StreamsOptions } from '../../streams/front-end.ts';
import { clientOf, NODES, variable } from '../cluster.ts';
import type { Call, Command } from '../command.ts';
import { CommandError, EXIT, UsageError } from '../failures.ts';

const MIB = 1024 * 1024;
/** The upper limit of `--max-bytes`, because a snapshot of all streams is read into one buffer. */
const BYTES_CEILING = 1536 * MIB;
/** How long a graceful shutdown waits for in-flight responses, in ms. */
const STOP_MS = 5000;

export const streams: Command = {
  name: 'streams',
  summary: 'serve the Durable Streams protocol from the log of a cluster',
  operands: '',
  options: {
    port: { value: 'N', help: 'the port to listen on; default 8090' },
    host: { value: 'ADDRESS', help: 'the address to listen on; default: HOST, or 127.0.0.1' },
    cors: {
      value: 'ORIGIN,...',
      help: 'origins allowed by CORS, * for all; default: STREAMS_CORS',
    },
    lifetime: {
      value: 'SECONDS',
      help: 'the idle time after which a stream without its own expiry is deleted; default 604800 (a week), 0: never',
    },
    'long-poll': { value: 'SECONDS', help: 'how long a long poll waits; default 3' },
    'max-stream-bytes': { value: 'N', help: 'the maximum size of one stream; default 64 MiB' },
    'max-bytes': { value: 'N', help: 'the maximum size of all streams; default 512 MiB' },
    'garbage-bytes': {
      value: 'N',
      help: 'compact the log when it exceeds twice the size of the streams by this much; default 16 MiB',
    },
    'drop-foreign': {
      value: null,
      help: 'compact even if that deletes messages of other applications',
    },
    ...NODES,
  },
  notes: `Every path is a stream. Any number of gateways may serve the same cluster.
Clients must send STREAMS_TOKEN if it is set, and otherwise API_TOKEN, which is also sent to the nodes.
STREAMS_READ_TOKEN grants read-only access.`,

  async run(call) {
    const [port, host] = [
      call.count('port') ?? 8090,
      call.text('host') ?? variable('HOST') ?? '127.0.0.1',
    ];
    if (port > 65_535) throw new UsageError(`--port must be at most 65535; got ${port}`);
    const isPretty =
      !call.isJson && (variable('LOG_FORMAT') ?? (process.stdout.isTTY && 'pretty')) === 'pretty';
    const logger = new Logger('streams', 'info', isPretty ? 'pretty' : 'json');
    const connect: Connect = (signal, nodes) =>
      clientOf(call, nodes ? { signal, nodes } : { signal });
    // Imported lazily, so that other commands do not load the gateway.
    const { Gateway } = await import('../../streams/front-end.ts');
    const { UnsupportedFormatError } = await import('../../streams/commands.ts');
    keepYoungObjectsApart();
    obeyNohup();
    const frontEnd = new Gateway(connect, { ...optionsOf(call), log: logger });
    const { server } = frontEnd.http;
    await once(server.listen(port, host), 'listening').catch(({ code }) => {
      throw new CommandError(
        `cannot listen on ${host}:${port}: ${code}; see --port`,
        EXIT.unavailable,
      );
    });
    const { port: taken } = server.address() as AddressInfo;
    logger.info('listening', {
      url: `http://${host.includes(':') ? `[${host}]` : host}:${taken}`,
      port: taken,
    });
    const stopped = new Promise<void>((resolve) => {
      const stop = () => Promise.race([frontEnd.stop(), sleep(STOP_MS)]).then(resolve);
      handleSignals({ stop, endNow: resolve });
    });
    await Promise.race([frontEnd.run(), stopped]).catch((error: Error) => {
      throw error instanceof UnsupportedFormatError
        ? new CommandError(error.message, EXIT.refused)
        : error;
    });
    return EXIT.done;
  },
};

function optionsOf(call: Call): Omit<StreamsOptions, 'log'> {
  const token = variable('STREAMS_TOKEN') ?? variable('API_TOKEN') ?? null;
  const readToken = variable('STREAMS_READ_TOKEN') ?? null;
  if (token === null && readToken !== null)
    throw new UsageError(
      'STREAMS_READ_TOKEN needs STREAMS_TOKEN; without it, writes would be unauthenticated',
    );
  const all = call.position('max-bytes') ?? 512 * MIB;
  if (all > BYTES_CEILING)
    throw new UsageError(`--max-bytes must be at most ${BYTES_CEILING}; got ${all}`);
  const given = (call.text('cors') ?? variable('STREAMS_CORS') ?? '')
    .split(/[\s,]+/)
    .filter((one) => one !== '');
  return {
    limits: [call.position('max-stream-bytes') ?? 64 * MIB, all],
    lifetimeMs: 1000 * (call.count('lifetime') ?? 604_800),
    longPollMs: call.seconds('long-poll') ?? 3000,
    garbageBytes: call.count('garbage-bytes') ?? 16 * MIB,
    dropsForeign: call.has('drop-foreign'),
    origins: given.map(originOf),
    token,
    readToken,
  };
}

/** Normalizes an origin as browsers send it: without a path or a default port. */
function originOf(text: string): string {
  if (text === '*') return text;
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text).origin;
  throw new UsageError(`--cors takes origins such as https://example.com, or *; got '${text}'`);
}
