/**
 * Appends orders with their numbers as idempotency keys, bills committed orders, and stores its
 * position in a file.
 */
import { readFile, writeFile } from 'node:fs/promises';
import {
  type AppendOptions,
  type ClientOptions,
  LogResetError,
  ProblemError,
  type Receipt,
  ReplicatedLogClient,
  type TailEntry,
  TrimmedError,
} from '../../../src/client.ts';

interface Order {
  readonly number: string;
  readonly cents: number;
}

/** A subclass with its own defaults. */
class Orders extends ReplicatedLogClient {
  constructor(options: Partial<ClientOptions> = {}) {
    const onRetry: ClientOptions['onRetry'] = ({ error, failures, pauseMs }) => {
      if (failures > 3) console.warn(`${error.message}; again in ${pauseMs} ms`);
    };
    super({ nodes: ['http://127.0.0.1:8080'], backoffMaxMs: 500, onRetry, ...options });
  }

  override append(
    messages: string | readonly string[],
    options: AppendOptions = {},
  ): Promise<Receipt> {
    return super.append(messages, { w: 'majority', waitMs: 10_000, ...options });
  }

  async place(...orders: Order[]): Promise<number[]> {
    const texts = orders.map((order) => JSON.stringify(order));
    const receipt = await this.append(texts, { key: orders.map(({ number }) => number).join() });
    if (receipt.status === 'pending') console.warn('waiting for', ...receipt.pending);
    else if (receipt.isDuplicate) console.warn('placed before, by', ...receipt.acked);
    return Array.from({ length: receipt.count }, (_, index) => receipt.seq + index);
  }
}

const orders = new Orders();
try {
  const [first = 0] = await orders.place({ number: '17', cents: 995 }, { number: '18', cents: 5 });
  const { pending, epoch } = await orders.get(first, { w: 2, waitMs: 1000 });
  console.log(pending.length, epoch, await orders.get(first));
} catch (error) {
  if (error instanceof ProblemError && error.problem === 'log-full') console.error(error.fields);
  else throw error;
}

async function bill({ id, seq, message }: TailEntry): Promise<void> {
  const { cents }: Order = JSON.parse(message);
  await writeFile('billed', id);
  console.log(seq, cents / 100);
}

let after: string | undefined = await readFile('billed', 'utf8').catch(() => undefined);
for (;;) {
  try {
    for await (const entry of orders.tail({ after, readConcern: 'majority' })) await bill(entry);
  } catch (error) {
    if (error instanceof TrimmedError) throw new Error(`orders before ${error.start} are gone`);
    if (!(error instanceof LogResetError)) throw error;
    console.error(`billed too much: ${error.reason} from ${error.from} of ${error.logId}`);
    after = error.id;
  }
}
