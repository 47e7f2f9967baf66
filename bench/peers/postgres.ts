/** Postgres: one server with its default settings, which sync each commit. */
import { Postgres } from '../../harness/support/postgres.ts';
import { settings } from '../settings.ts';

/** Starts an empty server, and returns its connection string. It ends with this process. */
export async function startPostgres(): Promise<string> {
  return (await Postgres.create(settings.diskDirectory)).url;
}
