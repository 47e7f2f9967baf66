/** Prisma 8. */
import { defineContract, postgresDriver } from '@prisma/orm-postgres/contract-builder';
import postgres from '@prisma/orm-postgres/runtime';
import { fromPrisma } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const contract = defineContract({ requiredCapabilities: [...postgresDriver] });
  const db = postgres({ contract, url });
  return {
    pool: fromPrisma(db),
    unwrapped: db,
    transact: (work) => db.transaction((tx) => work(fromPrisma(tx))),
    close: () => db.close(),
  };
};
