/** TypeORM, which needs no adapter. */
import type { ProjectTransaction } from 'replicated-log/postgres';
import { DataSource } from 'typeorm';
import type { Open } from './library.js';

export const open: Open = async (url) => {
  const dataSource = await new DataSource({ type: 'postgres', url }).initialize();
  return {
    pool: dataSource,
    transact: (work) => dataSource.transaction(work),
    wrap(tx: ProjectTransaction) {
      const { manager } = Object.assign(dataSource.createQueryRunner(), {
        connect: async () => tx,
      });
      return [manager, { nest: (inner) => manager.transaction(inner) }];
    },
    wrapsPg: true,
    close: () => dataSource.destroy(),
  };
};
