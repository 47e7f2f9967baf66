/** `pg`, which needs no adapter. */
import { type Open, openPool } from './library.js';

export const open: Open = (url) => {
  const pool = openPool(url);
  return {
    pool,
    async transact(work) {
      const client = await pool.connect();
      try {
        await client.query('BEGIN');
        const result = await work(client);
        await client.query('COMMIT');
        return result;
      } catch (error) {
        await client.query('ROLLBACK');
        throw error;
      } finally {
        client.release();
      }
    },
    wrap: (tx) => [tx],
    close: () => pool.end(),
  };
};
