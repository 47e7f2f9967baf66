/** The table of faults, with the releases that orm-app/ pins. */
import { it } from 'node:test';
import { skipWithoutPostgres as skip } from '../../../harness/support/postgres.ts';
import { runTable } from './table.ts';

it('a read model beside real libraries', { skip, concurrency: 2 }, (t) => runTable(t, 'locked'));
