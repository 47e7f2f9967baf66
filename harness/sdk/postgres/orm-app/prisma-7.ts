/** Prisma 7. `prisma generate` writes its client. */
import { PrismaPg } from '@prisma/adapter-pg';
import { fromPrisma } from 'replicated-log/postgres';
import type { Library } from './library.js';
import { PrismaClient } from './prisma-client/client.js';

export function open(url: string, options?: { timeout: number }): Library {
  const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
  return {
    pool: fromPrisma(prisma),
    unwrapped: prisma,
    transact: (work) =>
      prisma.$transaction(
        (tx) =>
          work(fromPrisma(tx), {
            nest: (inner) => tx.$transaction((nested) => inner(fromPrisma(nested))),
            count: (seq) =>
              tx.totals.update({
                where: { id: 1 },
                data: { count: { increment: 1 }, applied: { create: { seq } } },
              }),
          }),
        options,
      ),
    close: () => prisma.$disconnect(),
  };
}
