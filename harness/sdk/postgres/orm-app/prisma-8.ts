/** Prisma 8. */
import { defineContract, postgresDriver } from '@prisma/orm-postgres/contract-builder';
import postgres from '@prisma/orm-postgres/runtime';
import { fromPrisma, type ProjectTransaction } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const contract = defineContract({ requiredCapabilities: [...postgresDriver] });
  const db = postgres({ contract, url });
  return {
    pool: fromPrisma(db),
    unwrapped: db,
    transact: (work) => db.transaction((tx) => work(fromPrisma(tx))),
    wrap(tx: ProjectTransaction) {
      const own = postgres({ contract, pg: tx });
      return [
        fromPrisma(own),
        { nest: (inner) => own.transaction((nested) => inner(fromPrisma(nested))) },
      ];
    },
    wrapsPg: true,
    close: () => db.close(),
  };
};
