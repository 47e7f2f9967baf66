/** Prisma 7 with an extension, which changes the types of the client and of its transactions. */
import { PrismaPg } from '@prisma/adapter-pg';
import { fromPrisma } from 'replicated-log/postgres';
import type { Open } from './library.js';
import { wrap } from './prisma-7.js';
import { PrismaClient } from './prisma-client/client.js';

export const open: Open = (url) => {
  const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) }).$extends({
    query: { $allOperations: ({ args, query }) => query(args) },
  });
  return {
    pool: fromPrisma(prisma),
    unwrapped: prisma,
    transact: (work) => prisma.$transaction((tx) => work(fromPrisma(tx))),
    wrap,
    close: () => prisma.$disconnect(),
  };
};
