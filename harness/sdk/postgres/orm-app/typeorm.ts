/** TypeORM, which needs no adapter. */
import { DataSource } from 'typeorm';
import type { Open } from './library.js';

export const open: Open = async (url) => {
  const dataSource = await new DataSource({ type: 'postgres', url }).initialize();
  return {
    pool: dataSource,
    transact: (work) =>
      dataSource.transaction((manager) =>
        work(manager, { nest: (inner) => manager.transaction(inner) }),
      ),
    close: () => dataSource.destroy(),
  };
};
