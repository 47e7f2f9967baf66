/** Calls, wrappers and overrides of `consume` with `handlerTimeoutMs`. */
import {
  type AbortableHandler,
  type ConsumeOptions,
  type Handler,
  ReplicatedLogClient,
} from '../../../src/client.ts';

declare const log: ReplicatedLogClient;
declare const handler: AbortableHandler;
type Timed = ConsumeOptions & { readonly handlerTimeoutMs: number };

log.consume('a', { handlerTimeoutMs: 1 }, ({ seq }, { signal }) => ({
  message: `${seq}${signal.aborted}`,
}));
log.consume('a', { handlerTimeoutMs: 1 }, async ({ message }) => ({ message }));
log.consume<AbortableHandler>('a', { handlerTimeoutMs: 1 }, handler);
// @ts-expect-error Without a timeout, a handler has no second argument.
log.consume('a', {}, handler);

export const consume = <Run extends AbortableHandler>(options: Timed, run: Run) =>
  log.consume<Run>('a', options, run);

export const fake: Pick<ReplicatedLogClient, 'consume'> = {
  async consume(_name: string, _options: ConsumeOptions, _handler: Handler) {},
};

export class Traced extends ReplicatedLogClient {
  override consume(name: string, options: ConsumeOptions, run: Handler) {
    return super.consume(name, options, run);
  }
}
