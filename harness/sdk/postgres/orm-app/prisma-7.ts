/** Prisma 7. `prisma generate` writes its client. */
import { PrismaPg } from '@prisma/adapter-pg';
import { fromPrisma } from 'replicated-log/postgres';
import type { Open, Wrap } from './library.js';
import { type Prisma, PrismaClient } from './prisma-client/client.js';

export const open: Open = (url) => {
  const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
  return {
    pool: fromPrisma(prisma),
    unwrapped: prisma,
    transact: (work) => prisma.$transaction((tx) => work(fromPrisma(tx))),
    wrap,
    close: () => prisma.$disconnect(),
  };
};

export const wrap: Wrap = (tx: Prisma.TransactionClient) => [
  fromPrisma(tx),
  {
    nest: (inner) => tx.$transaction((nested) => inner(fromPrisma(nested))),
    failBatch: () =>
      tx.$transaction([
        tx.applied.create({ data: { seq: '0', total: 1 } }),
        tx.totals.delete({ where: { id: 0 } }),
      ]),
    commit: async () => tx.$executeRaw`COMMIT`,
    count: async (seq) =>
      tx.totals.update({
        where: { id: 1 },
        data: { count: { increment: 1 }, applied: { create: { seq } } },
      }),
  },
];
