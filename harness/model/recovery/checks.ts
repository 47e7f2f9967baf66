/**
 * The checks of the recovery model: rules that must hold, and variants of them that must break.
 * Each `config` lists only its differences from `DEFAULTS` in `config.ts`.
 */
import { defineChecks } from '../checker/check.ts';
import type { Config } from './config.ts';
import { createRecoveryModel } from './model.ts';

const ADMISSION: Partial<Config> = { acksNeedAdmission: true, admissionRound: 'restarting' };
const ELECTED: Partial<Config> = { master: 'elected', toleratedLosses: 'n-m', ...ADMISSION };
const FIVE_ELECTED: Partial<Config> = { ...ELECTED, nodes: 5, losses: 2, entries: 1, ballots: 2 };
const DURABLE_PROMISES: Partial<Config> = {
  master: 'elected',
  promiseSurvivesLoss: true,
  losses: 2,
  toleratedLosses: 'n-m',
  beyondTolerance: 'forget-acks',
};
const ZOMBIE_AND_LOSS: Partial<Config> = { zombie: 'unlimited', beyondTolerance: 'forget-acks' };
const OLD_DISK_RETURNS: Partial<Config> = {
  zombie: 'limited',
  masterHasDisk: true,
  oldDiskReturns: true,
};

export const RECOVERY_CHECKS = defineChecks('recovery', createRecoveryModel, [
  // A fixed master, one incarnation at a time.
  {
    name: 'fixed master that takes over with any majority',
    config: { requiresCompleteness: false, beyondTolerance: 'forget-acks' },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'fixed master, 2 nodes, 2 losses, 4 ballots',
    config: {
      nodes: 2,
      losses: 2,
      ballots: 4,
      masterIncarnations: 4,
      countsOtherLogs: true,
      checksTakeoverPossible: true,
    },
    expected: 'holds',
  },
  {
    name: 'fixed master, 3 nodes, 2 losses, also after too many losses',
    config: {
      losses: 2,
      beyondTolerance: 'forget-acks',
      framesToUnseenIncarnations: false,
      countsOtherLogs: true,
      checksTakeoverPossible: true,
    },
    expected: 'holds',
  },
  {
    name: 'fixed master that ignores nodes with another log, after too many losses',
    config: { beyondTolerance: 'forget-acks', checksTakeoverPossible: true },
    expected: { breaks: 'TakeoverPossible' },
  },
  {
    name: 'fixed master, 4 nodes, 2 losses',
    config: { nodes: 4, losses: 2, entries: 1 },
    expected: 'holds',
  },
  {
    name: 'fixed master, 5 nodes, 2 losses',
    config: { nodes: 5, losses: 2, entries: 1, ballots: 2, masterIncarnations: 2 },
    expected: 'holds',
  },
  {
    name: 'fixed master with a disk, 3 nodes, 1 loss',
    config: { masterHasDisk: true, checksTakeoverPossible: true },
    expected: 'holds',
  },
  {
    name: 'fixed master whose completeFrom names no incarnation',
    config: { completeFromNamesIncarnation: false, beyondTolerance: 'forget-acks' },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'fixed master whose voters do not promise',
    config: { voterPromises: false, losses: 0 },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'fixed master whose frames name no incarnation',
    config: { framesNameIncarnation: false, losses: 2, beyondTolerance: 'forget-acks' },
    expected: { breaks: 'NoStaleCommit' },
  },

  // Two incarnations of a fixed master at once. The guarantee excludes this, and these checks show
  // why: it is safe only in special cases.
  {
    name: 'zombie master, no losses',
    config: { zombie: 'unlimited', losses: 0 },
    expected: 'holds',
  },
  {
    name: 'zombie master, 2 losses, but none while it runs',
    config: { zombie: 'limited', losses: 2, countsOtherLogs: true },
    expected: 'holds',
  },
  {
    name: 'zombie master and a loss: the zombie commits',
    config: { ...ZOMBIE_AND_LOSS },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'zombie master and a loss: a committed entry is lost',
    config: { ...ZOMBIE_AND_LOSS, checksNoStaleCommit: false },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'zombie master and a loss, despite admission and confirmed promises',
    config: {
      ...ZOMBIE_AND_LOSS,
      ...ADMISSION,
      confirmsPromises: true,
      newLogQuorum: 'majority-of-secondaries',
      checksNoStaleCommit: false,
    },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'zombie master at the first start',
    config: { zombie: 'unlimited', start: 'empty', losses: 0 },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'zombie master at the first start, if a new log needs a majority of secondaries',
    config: {
      zombie: 'unlimited',
      start: 'empty',
      losses: 0,
      newLogQuorum: 'majority-of-secondaries',
    },
    expected: 'holds',
  },
  {
    name: 'zombie master whose replaced disk returns',
    config: { ...OLD_DISK_RETURNS },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'zombie master whose replaced disk returns, if a stale disk is detected',
    config: { ...OLD_DISK_RETURNS, detectsStaleDisk: true, checksNoStaleCommit: false },
    expected: 'holds',
  },

  // Elections.
  {
    name: 'elections, 2 nodes, no losses',
    config: { ...ELECTED, nodes: 2, losses: 0, checksTakeoverPossible: true },
    expected: 'holds',
  },
  {
    name: 'elections, 3 nodes, 1 loss',
    config: { ...ELECTED, checksTakeoverPossible: true },
    expected: 'holds',
  },
  {
    name: 'elections from the first start, 3 nodes, 1 loss',
    config: { ...ELECTED, start: 'empty', entries: 1 },
    expected: 'holds',
  },
  {
    name: 'elections, 4 nodes, 1 loss, 2 ballots',
    config: { ...ELECTED, nodes: 4, ballots: 2, checksTakeoverPossible: true },
    expected: 'holds',
  },
  {
    name: 'elections without an admission round',
    config: { ...ELECTED, admissionRound: 'none' },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which a node becomes complete before its admission',
    config: { ...ELECTED, completenessNeedsAdmission: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which acks count before admission',
    config: { ...ELECTED, acksNeedAdmission: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which a candidate does not promise its own ballot',
    config: { ...ELECTED, candidatePromises: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which voters do not promise',
    config: { ...ELECTED, voterPromises: false, losses: 0 },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which an admission round counts old responses',
    config: { ...ELECTED, roundNeedsFreshResponses: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which completeFrom names no incarnation',
    config: { ...ELECTED, completeFromNamesIncarnation: false },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections in which acks count without the epoch start marker',
    config: { ...ELECTED, requiresMarker: false, losses: 0, ballots: 4 },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'elections in which the marker is written only with the first entry',
    config: { ...ELECTED, writesMarkerAtTakeover: false, losses: 0, ballots: 4 },
    expected: { breaks: 'LeaderCompleteness' },
  },
  {
    name: 'elections with a quorum of 1 in 3 nodes',
    config: { ...ELECTED, completeQuorum: 1, losses: 0 },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections with a quorum of 1 in 4 nodes',
    config: { ...ELECTED, completeQuorum: 1, nodes: 4, losses: 0, ballots: 2 },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections after a forgotten promise, with independent admission rounds',
    config: { ...FIVE_ELECTED, start: 'forgotten-promise', admissionRound: 'independent' },
    expected: { breaks: 'NoStaleCommit' },
  },
  {
    name: 'elections after a forgotten promise, with restarting admission rounds',
    config: { ...FIVE_ELECTED, start: 'forgotten-promise' },
    expected: 'holds',
  },
  {
    name: 'elections that tolerate 1 loss in 2 nodes',
    config: { ...ELECTED, nodes: 2, toleratedLosses: 'm-1', entries: 1 },
    expected: { breaks: 'LeaderCompleteness' },
  },

  // Elections need no admission if a node that loses its log keeps its promise.
  {
    name: 'durable promises, 2 nodes, 2 losses',
    config: {
      ...DURABLE_PROMISES,
      nodes: 2,
      toleratedLosses: 'm-1',
      beyondTolerance: 'stop',
      entries: 1,
    },
    expected: 'holds',
  },
  {
    name: 'durable promises, 3 nodes, 2 losses',
    config: { ...DURABLE_PROMISES, entries: 1, checksTakeoverPossible: true },
    expected: 'holds',
  },

  // Larger bounds.
  {
    name: 'fixed master, 3 nodes, 2 losses, 4 ballots',
    config: { losses: 2, ballots: 4, masterIncarnations: 4 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'fixed master with a disk, 3 nodes, 2 losses, 4 ballots',
    config: { masterHasDisk: true, losses: 2, ballots: 4, masterIncarnations: 4 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'elections, 3 nodes, 2 losses',
    config: { ...ELECTED, losses: 2 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'elections, 4 nodes, 1 loss, 3 ballots',
    config: { ...ELECTED, nodes: 4, entries: 1 },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'elections, 5 nodes, 2 losses',
    config: { ...FIVE_ELECTED },
    expected: 'holds',
    isLong: true,
  },
  {
    name: 'durable promises, 3 nodes, 2 losses, 2 entries',
    config: { ...DURABLE_PROMISES },
    expected: 'holds',
    isLong: true,
  },
]);
