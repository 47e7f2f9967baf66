/**
 * The checks of the membership model: rules that must hold, and variants of them that must break.
 * Each `config` lists only its differences from `DEFAULTS` in `config.ts`.
 */
import { defineChecks } from '../checker/check.ts';
import type { ChangeKind, Config } from './config.ts';
import { createMembershipModel } from './model.ts';

const ADD_REMOVE_REPLACE: readonly ChangeKind[] = ['add', 'remove', 'replace'];
const AVAILABILITY: Partial<Config> = { checksElectionPossible: true, appends: 0 };
const BOOTSTRAP: Partial<Config> = {
  bootstraps: true,
  messages: 'every-order',
  changes: 0,
  losses: 1,
};

export const MEMBERSHIP_CHECKS = defineChecks('membership', createMembershipModel, [
  // The rules hold for 1 to 5 members.
  {
    name: '1 member, 3 changes',
    config: { members: 1, changes: 3 },
    expected: 'holds',
  },
  {
    name: '2 members, 2 changes',
    config: { members: 2 },
    expected: 'holds',
  },
  {
    name: '3 members, 2 changes, 1 loss',
    config: { losses: 1, changeKinds: ADD_REMOVE_REPLACE },
    expected: 'holds',
  },
  {
    name: '4 members, 1 change',
    config: { members: 4, disks: 5, changes: 1 },
    expected: 'holds',
  },
  {
    name: '5 members, 1 removal',
    config: { members: 5, disks: 5, changes: 1, changeKinds: ['remove'] },
    expected: 'holds',
  },
  {
    name: '5 members, 1 replacement, 2 epochs',
    config: { members: 5, disks: 6, epochs: 2, losses: 1, changeKinds: ['replace'] },
    expected: 'holds',
  },
  {
    name: '3 members, no spare, 4 epochs',
    config: { disks: 3, epochs: 4 },
    expected: 'holds',
  },

  // The same with every order of messages, within smaller bounds: a list before or after the log,
  // promises one by one, and frames of masters that have stopped.
  {
    name: 'every order, 2 members, 1 change',
    config: { messages: 'every-order', members: 2, disks: 3, changes: 1 },
    expected: 'holds',
  },
  {
    name: 'every order, 3 members, 1 removal',
    config: { messages: 'every-order', disks: 3, changes: 1, changeKinds: ['remove'] },
    expected: 'holds',
  },
  {
    name: 'every order, 3 members, 2 changes, 2 epochs',
    config: { messages: 'every-order', epochs: 2 },
    expected: 'holds',
  },
  {
    name: 'every order, 3 members, 1 replacement, 2 epochs',
    config: { messages: 'every-order', epochs: 2, losses: 1, changeKinds: ['replace'] },
    expected: 'holds',
  },

  // In every state, a master can be elected while the tolerated number of members is down or lost.
  {
    name: 'availability, 3 members, 1 loss',
    config: { ...AVAILABILITY, losses: 1, changeKinds: ADD_REMOVE_REPLACE },
    expected: 'holds',
  },
  {
    name: 'availability, 2 members, 1 loss',
    config: { ...AVAILABILITY, members: 2, losses: 1 },
    expected: 'holds',
  },
  {
    name: 'availability, 4 members, 1 loss, 2 epochs',
    config: {
      ...AVAILABILITY,
      members: 4,
      disks: 5,
      epochs: 2,
      losses: 1,
      changeKinds: ADD_REMOVE_REPLACE,
    },
    expected: 'holds',
  },
  {
    name: 'availability, 5 members, 2 losses, 2 epochs',
    config: {
      ...AVAILABILITY,
      members: 5,
      disks: 6,
      epochs: 2,
      losses: 2,
      changeKinds: ['remove', 'replace'],
    },
    expected: 'holds',
  },
  {
    name: 'availability if only the new list limits the losses',
    config: { ...AVAILABILITY, limitsBothLists: false },
    expected: { breaks: 'ElectionPossible' },
  },

  // Each rule is needed.
  {
    name: 'an election quorum of n-m+1, and an addition',
    config: { electionQuorum: 'n-m+1', members: 4, disks: 5, changes: 1, changeKinds: ['add'] },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'an election quorum of n-m+1, and a removal',
    config: { electionQuorum: 'n-m+1', members: 4, changes: 1, changeKinds: ['remove'] },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'read replicas count for quorums',
    config: { countsOnlyMembers: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'a candidate with an older list gets promises',
    config: { rejectsOlderLists: false },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'a new master does not rewrite the list',
    config: { rewritesListAtTakeover: false, members: 4, changeKinds: ['remove'] },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'a change does not wait for the current list',
    config: { changeWaitsForList: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'a list ack counts from a node with a newer epoch',
    config: { listAcksNeedEpoch: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'a change does not wait for the epoch start marker',
    config: { changeWaitsForMarker: false, members: 5, disks: 5, changeKinds: ['remove'] },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'a change does not wait for the committed entries',
    config: {
      changeWaitsForCommitted: false,
      members: 5,
      disks: 5,
      epochs: 2,
      changeKinds: ['remove'],
    },
    expected: { breaks: 'LeaderCompleteness' },
  },

  // Except this one, which only keeps appends from waiting for the new member.
  {
    name: 'a node joins before it has caught up',
    config: { joinWaitsForCatchUp: false },
    expected: 'holds',
  },

  // Disks.
  {
    name: 'a wiped member keeps its voter slot',
    config: { identifiesDisks: false, disks: 3, changes: 0, losses: 1 },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'a removed member is wiped, and still counts in older lists',
    config: { identifiesDisks: false, disks: 3, losses: 1, losesOnlyReadReplicas: true },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'a replacement in one change, 3 members',
    config: { changes: 1, losses: 1, changeKinds: ['replace-at-once'] },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'a replacement in one change, 4 members',
    config: { members: 4, disks: 5, changes: 1, losses: 1, changeKinds: ['replace-at-once'] },
    expected: 'holds',
  },
  {
    name: 'the slot of a working disk is vacated by mistake',
    config: { losses: 1, changeKinds: ['vacate-any'] },
    expected: 'holds',
  },
  {
    name: 'a removed member is wiped at once',
    config: { members: 4, changes: 1, losses: 2, changeKinds: ['remove'] },
    expected: 'holds',
  },
  {
    name: 'availability when a removed member is wiped at once',
    config: { ...AVAILABILITY, members: 4, changes: 1, losses: 2, changeKinds: ['remove'] },
    expected: 'holds',
  },

  // With more losses than the guarantee allows, the cluster may stop, but it loses no entry.
  {
    name: 'one loss too many, 3 members',
    config: { extraLosses: 1, losses: 2, changeKinds: ADD_REMOVE_REPLACE },
    expected: 'holds',
  },
  {
    name: 'one loss too many, 2 members',
    config: { members: 2, extraLosses: 1, losses: 1, changeKinds: ADD_REMOVE_REPLACE },
    expected: 'holds',
  },

  // Versions without member lists use this quorum. It is safe while the list is constant.
  {
    name: 'an election quorum of n-m+1, and no change',
    config: { electionQuorum: 'n-m+1', members: 4, epochs: 4, changes: 0 },
    expected: 'holds',
  },

  // The first start.
  {
    name: 'bootstrap, 2 epochs',
    config: { ...BOOTSTRAP, epochs: 2 },
    expected: 'holds',
  },
  {
    name: 'bootstrap, availability',
    config: { ...BOOTSTRAP, epochs: 2, checksElectionPossible: true },
    expected: 'holds',
  },
  {
    name: 'bootstrap in which a promise does not store the list',
    config: {
      ...BOOTSTRAP,
      epochs: 2,
      bootstrapPromiseStoresList: false,
      checksElectionPossible: true,
    },
    expected: { breaks: 'ElectionPossible' },
  },
  {
    name: 'bootstrap in which a new disk receives messages for the lost one',
    config: { ...BOOTSTRAP, epochs: 2, messagesNameDisk: false, checksElectionPossible: true },
    expected: { breaks: 'ElectionPossible' },
  },
  {
    name: 'bootstrap with the promises of only a majority',
    config: { ...BOOTSTRAP, bootstrapNeedsAllPromises: false },
    expected: { breaks: 'NoStaleCommit' },
  },

  // Larger bounds.
  {
    name: '4 members, 2 changes',
    config: { members: 4, disks: 5 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: '3 members, 2 changes, 4 epochs',
    config: { epochs: 4 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: '3 members, 2 additions',
    config: { disks: 5, changeKinds: ['add'] },
    expected: 'holds',
    isLong: true,
  },
  {
    name: '5 members, 2 removals',
    config: { members: 5, disks: 5, changeKinds: ['remove'] },
    expected: 'holds',
    isLong: true,
  },
  {
    name: '4 members, 1 loss, 1 change',
    config: { members: 4, disks: 5, changes: 1, losses: 1, changeKinds: ADD_REMOVE_REPLACE },
    expected: 'holds',
    isLong: true,
  },
  {
    name: '5 members, 1 replacement, 3 epochs',
    config: { members: 5, disks: 6, losses: 1, changeKinds: ['replace'] },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'every order, 3 members, 1 change, 3 epochs',
    config: { messages: 'every-order', changes: 1 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'every order, 3 members, half a replacement, 3 epochs',
    config: { messages: 'every-order', changes: 1, losses: 1, changeKinds: ['replace'] },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'availability, 4 members, 1 loss, 3 epochs',
    config: { ...AVAILABILITY, members: 4, disks: 5, losses: 1 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'bootstrap, 3 epochs',
    config: { ...BOOTSTRAP },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'bootstrap without a poll of all members',
    config: { ...BOOTSTRAP, bootstrapPollsAll: false },
    expected: { breaks: 'LeaderCompleteness' },
    isLong: true,
  },
]);
