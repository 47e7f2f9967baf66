/** Connects to each compared system, by the name of its column. */
import { connectEmmett } from './emmett.ts';
import { connectLog } from './replicated-log.ts';
import { connectSql } from './sql.ts';

export const CLIENTS = {
  entities: (url: string) => connectLog([url], 'entity'),
  'with ids': (url: string) => connectLog([url], 'commandId'),
  'events.decide': (url: string) => connectLog([url], 'decide'),
  Emmett: connectEmmett,
  'plain SQL': connectSql,
};

export type SystemName = keyof typeof CLIENTS;
