/** Calls, wrappers and overrides that pass times as strings. */
import {
  type Page,
  type ReadOptions,
  ReplicatedLogClient,
  type TailOptions,
  type WithTimeStrings,
} from '../../../src/client.ts';

declare const log: ReplicatedLogClient;
declare const time: Date | string | undefined;

log.read({ since: '1h', until: new Date() });
log.read<string>({ since: '1h' });
log.readAll({ since: time });
log.tail.bind(log)({ since: '1h' });
[{ since: '1h' }].map(log.read);
// @ts-expect-error A number is no time.
log.read({ since: 5 });

export const read: (options?: WithTimeStrings<ReadOptions>) => Promise<Page> = log.read;

export const fake: Pick<ReplicatedLogClient, 'read' | 'tail'> = {
  read,
  tail: <Time extends string>(options?: WithTimeStrings<TailOptions, Time>) => log.tail(options),
};

export class Traced extends ReplicatedLogClient {
  override read<Time extends string>(options?: WithTimeStrings<ReadOptions, Time>) {
    return super.read(options);
  }

  override readAll(options?: WithTimeStrings<ReadOptions>) {
    return super.readAll(options);
  }
}

declare const traced: Traced;
traced.read({ since: '1h' });

export const readSince = <Time extends string>(options: WithTimeStrings<ReadOptions, Time>) =>
  log.read<Time>(options);
