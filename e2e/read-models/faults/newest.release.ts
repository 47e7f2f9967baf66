/** The table of faults, with the newest release of each library, which users install. */
import { it } from 'node:test';
import { skipWithoutPostgres as skip } from '../../../harness/support/postgres.ts';
import { runTable } from './table.ts';

it('a read model beside the newest libraries', { skip, concurrency: 2 }, (t) =>
  runTable(t, 'newest'),
);
