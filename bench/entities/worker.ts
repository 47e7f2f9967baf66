/** The process of an `Application` with entities. */
import { serveCalls } from '../measure/application.ts';
import { type CartShape, connectCarts } from './carts.ts';
import { CLIENTS, type SystemName } from './clients.ts';
import { type CommandSlice, runCommands } from './commands.ts';
import { verifyBalance, type Wallets } from './wallets.ts';

const clients = {} as Record<SystemName, Wallets>;

const CALLS = {
  async connect(name: SystemName, url: string) {
    clients[name] = await CLIENTS[name](url);
  },
  runCommands: (name: SystemName, slice: CommandSlice) => runCommands(clients[name].charge, slice),
  verifyBalance: (name: SystemName, id: string, charges: number) =>
    verifyBalance(clients[name], id, charges),
  verifyCart: (url: string, shape: CartShape) => connectCarts(url).verify(shape),
};

export type Calls = typeof CALLS;

serveCalls(CALLS);
