/** Our wallets: as entities, and with `events.decide`. */
import { randomUUID } from 'node:crypto';
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import {
  decideCharge,
  evolve,
  generateHistory,
  openWallet,
  type WalletEvent,
  type Wallets,
} from './wallets.ts';

const listTags = (id: string) => [`wallet:${id}`];

export function connectLog(
  nodes: readonly string[],
  command: 'entity' | 'commandId' | 'decide',
): Wallets {
  const events = new EventLog(new ReplicatedLogClient({ nodes, timeoutMs: 60_000 }), {
    charged: event<Omit<WalletEvent, 'type'>>(({ wallet }) => listTags(wallet)),
  });
  const wallets = events.entity({ tags: listTags, initial: openWallet, evolve });
  const commands: Record<typeof command, Wallets['charge']> = {
    entity: (id) => wallets.decide(id, (wallet) => decideCharge(id, wallet)),
    commandId: (id) =>
      wallets.decide(id, (wallet) => decideCharge(id, wallet), { commandId: randomUUID() }),
    decide: (id) =>
      events.decide({ tags: listTags(id) }, (history) =>
        decideCharge(id, history.reduce(evolve, openWallet())),
      ),
  };
  return {
    async create(id, count) {
      for (const batch of generateHistory(id, count)) await events.append(batch);
    },
    charge: commands[command],
    readCents: async (id) => (await wallets.load(id)).state.cents,
  };
}
