/**
 * Coverage goals: situations in which clusters with elections have lost entries. The search must
 * reach each of them.
 */
import type { Happened } from './judge.ts';

type Situation = (happened: Happened) => boolean;

export const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a member is elected while an older master is still active': ({ told, others }) =>
    hasLogged(told, 'elected') && others.some(({ role }) => role === 'master'),
  'a master steps down': ({ told }) => hasLogged(told, 'stepped-down'),
  'a candidate loses an election': ({ told }) => hasLogged(told, 'not-elected'),
  'an incomplete member responds to a candidate': ({ event, before }) =>
    event.kind === 'request' &&
    event.request.isCandidate === true &&
    before.isUp &&
    !before.isComplete,
  'a member that lost its disk becomes complete again': ({ told }) =>
    hasLogged(told, 'became-complete'),
  'a member crashes while catching up, before it is complete': ({ event, before }) =>
    event.kind === 'crash' && !before.isComplete && before.log.length > 0,
  'a promise is lost with a disk': ({ event, before, others }) =>
    event.kind === 'crash' &&
    event.isWiped &&
    others.some(({ role, ballot }) => role === 'candidate' && ballot.epoch === before.ballot.epoch),
  'a crash loses unsynced entries': ({ event, before, after }) =>
    event.kind === 'crash' && event.isTorn && after.log.length < before.log.length,
  'the entries of a deposed master are truncated': ({ event, before, after }) =>
    event.kind !== 'crash' && before.log.some((entry, i) => entry !== after.log[i]),
  'an append is retried while only other members have its entry': ({ told, others }) =>
    told.some((one) => one.kind === 'appended' && others.some(({ log }) => has(log, one.text))),
  'a linearizable read completes': ({ told }) => told.some(({ kind }) => kind === 'read-done'),
  'a member becomes complete by promising a bootstrap': ({ event, told }) =>
    event.kind === 'request' &&
    event.request.isBirth === true &&
    hasLogged(told, 'became-complete'),
  'the first master has lost its disk, and another member is elected': ({ told, before, others }) =>
    hasLogged(told, 'elected') &&
    before.ballot.epoch > 0 &&
    before.log.length === 0 &&
    others.some(({ isComplete }) => !isComplete),
  'a leadership transfer ends': ({ told }) => hasLogged(told, 'handover-over'),
};

function hasLogged(told: Happened['outputs'], event: string): boolean {
  return told.some((one) => one.kind === 'logged' && one.event === event);
}

function has(log: readonly string[], text: string): boolean {
  return log.some((entry) => entry.startsWith(`${text}@`));
}
