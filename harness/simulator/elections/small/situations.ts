/**
 * Coverage goals: situations in which clusters with elections have lost entries. The search must
 * reach each of them.
 */
import type { Transition } from './invariants.ts';

type Situation = (transition: Transition) => boolean;

export const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a member is elected while an older master is still active': ({ outputs, others }) =>
    hasLogged(outputs, 'elected') && others.some(({ role }) => role === 'master'),
  'a master steps down': ({ outputs }) => hasLogged(outputs, 'stepped-down'),
  'a candidate loses an election': ({ outputs }) => hasLogged(outputs, 'not-elected'),
  'an incomplete member responds to a candidate': ({ event, before }) =>
    event.kind === 'request' &&
    event.request.isCandidate === true &&
    before.isUp &&
    !before.isComplete,
  'a member that lost its disk becomes complete again': ({ outputs }) =>
    hasLogged(outputs, 'became-complete'),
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
  'an append is retried while only other members have its entry': ({ outputs, others }) =>
    outputs.some(
      (output) => output.kind === 'appended' && others.some(({ log }) => has(log, output.text)),
    ),
  'a linearizable read completes': ({ outputs }) =>
    outputs.some(({ kind }) => kind === 'read-done'),
  'a member becomes complete by promising a bootstrap': ({ event, outputs }) =>
    event.kind === 'request' &&
    event.request.isBootstrap === true &&
    hasLogged(outputs, 'became-complete'),
  'the first master has lost its disk, and another member is elected': ({
    outputs,
    before,
    others,
  }) =>
    hasLogged(outputs, 'elected') &&
    before.ballot.epoch > 0 &&
    before.log.length === 0 &&
    others.some(({ isComplete }) => !isComplete),
  'a leadership transfer ends': ({ outputs }) => hasLogged(outputs, 'handover-over'),
};

function hasLogged(outputs: Transition['outputs'], event: string): boolean {
  return outputs.some((output) => output.kind === 'logged' && output.event === event);
}

function has(log: readonly string[], text: string): boolean {
  return log.some((entry) => entry.startsWith(`${text}@`));
}
