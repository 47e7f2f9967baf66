/** All mutants, each with the simulator or the test that must kill it. */
import { FEATURE_GUARANTEES, parseProof } from '../guarantees.ts';
import {
  delaySeeds,
  rateSeeds,
  replaySeeds,
  workloadSeeds,
} from '../simulator/clients/workloads.ts';
import { consumerFailoverSeeds } from '../simulator/faults/consumer-failovers.ts';
import { consumerTrimSeeds } from '../simulator/faults/consumer-trims.ts';
import { mixedRetentionSeeds } from '../simulator/faults/retention.ts';
import type { KindName } from '../simulator/kinds.ts';
import { ADDRESS_BUGS } from './address-bugs.ts';
import { BACKUP_BUGS } from './backup-bugs.ts';
import { COLD_LOG_BUGS } from './cold-log-bugs.ts';
import { COMPLETENESS_BUGS } from './completeness-bugs.ts';
import { CONSUMER_BUGS, CONSUMER_FAILOVER_BUGS } from './consumer-bugs.ts';
import { DECISION_BUGS } from './decision-bugs.ts';
import { DEFAULT_BUGS } from './default-bugs.ts';
import { DELAY_BUGS } from './delay-bugs.ts';
import { ELECTION_BUGS } from './election-bugs.ts';
import { ENTITY_BUGS } from './entity-bugs.ts';
import { HANDSHAKE_BUGS } from './handshake-bugs.ts';
import { JOB_LIFE_BUGS } from './job-life-bugs.ts';
import { MASTER_BUGS } from './master-bugs.ts';
import { MEMBERSHIP_BUGS } from './membership-bugs.ts';
import { MESSAGE_STATUS_BUGS } from './message-status-bugs.ts';
import { METRIC_BUGS } from './metric-bugs.ts';
import type { Bugs, FeatureBugs, Mutant } from './mutant.ts';
import { OUTBOX_BUGS } from './outbox-bugs.ts';
import { PLACEMENT_BUGS } from './placement-bugs.ts';
import { PYTHON_BUGS } from './python-bugs.ts';
import { RATE_BUGS } from './rate-bugs.ts';
import { RATE_LIMIT_BUGS } from './rate-limit-bugs.ts';
import { READ_CONCERN_BUGS } from './read-concern-bugs.ts';
import { READ_MODEL_BUGS } from './read-model-bugs.ts';
import { RECOVERY_BUGS } from './recovery-bugs.ts';
import { REPLAY_BUGS } from './replay-bugs.ts';
import { RESTORE_BUGS } from './restore-bugs.ts';
import { CONSUMER_TRIM_BUGS, RETENTION_AGREEMENT_BUGS, RETENTION_BUGS } from './retention-bugs.ts';
import { SCHEDULE_BUGS } from './schedule-bugs.ts';
import { SECONDARY_BUGS } from './secondary-bugs.ts';
import { STREAMS_BUGS } from './streams-bugs.ts';
import { TAG_BUGS } from './tag-bugs.ts';
import { TAIL_BUGS } from './tail-bugs.ts';
import { TOKEN_BUGS } from './token-bugs.ts';
import { TURN_BUGS } from './turn-bugs.ts';
import { WORK_BUGS } from './work-bugs.ts';
import { WRITE_CONCERN_BUGS } from './write-concern-bugs.ts';

export const MUTANTS: readonly Mutant[] = [
  ...mutantsFor(
    '',
    SECONDARY_BUGS,
    MASTER_BUGS,
    RECOVERY_BUGS,
    COMPLETENESS_BUGS,
    TAIL_BUGS,
    COLD_LOG_BUGS,
    HANDSHAKE_BUGS,
  ),
  ...mutantsFor('elections', ELECTION_BUGS, MEMBERSHIP_BUGS, RETENTION_BUGS),
  ...withSeeds(mixedRetentionSeeds, mutantsFor('elections', RETENTION_AGREEMENT_BUGS)),
  ...withSeeds(workloadSeeds, mutantsFor('', TAG_BUGS)),
  ...withSeeds(workloadSeeds, mutantsFor('elections', PLACEMENT_BUGS, CONSUMER_BUGS)),
  ...withSeeds(consumerTrimSeeds, mutantsFor('elections', CONSUMER_TRIM_BUGS)),
  ...withSeeds(consumerFailoverSeeds, mutantsFor('elections', CONSUMER_FAILOVER_BUGS)),
  ...withSeeds(delaySeeds, mutantsFor('elections', DELAY_BUGS)),
  ...withSeeds(replaySeeds, mutantsFor('elections', REPLAY_BUGS)),
  ...withSeeds(rateSeeds, mutantsFor('elections', RATE_BUGS)),
  ...mutantsForFeature(ADDRESS_BUGS),
  ...mutantsForFeature(WRITE_CONCERN_BUGS),
  ...mutantsForFeature(READ_CONCERN_BUGS),
  ...mutantsForFeature(DECISION_BUGS),
  ...mutantsForFeature(DEFAULT_BUGS),
  ...mutantsForFeature(ENTITY_BUGS),
  ...mutantsForFeature(JOB_LIFE_BUGS),
  ...mutantsForFeature(READ_MODEL_BUGS),
  ...mutantsForFeature(WORK_BUGS),
  ...mutantsForFeature(SCHEDULE_BUGS),
  ...mutantsForFeature(RATE_LIMIT_BUGS),
  ...mutantsForFeature(TURN_BUGS),
  ...mutantsForFeature(MESSAGE_STATUS_BUGS),
  ...mutantsForFeature(BACKUP_BUGS),
  ...mutantsForFeature(RESTORE_BUGS),
  ...mutantsForFeature(OUTBOX_BUGS),
  ...mutantsForFeature(METRIC_BUGS),
  ...mutantsForFeature(PYTHON_BUGS),
  ...mutantsForFeature(STREAMS_BUGS),
  ...mutantsForFeature(TOKEN_BUGS),
];

function mutantsForFeature(list: FeatureBugs): Mutant[] {
  const proofs = new Map(
    Object.values(FEATURE_GUARANTEES).flatMap((section) => Object.entries(section)),
  );
  return Object.entries(list).flatMap(([file, bugs]) =>
    Object.entries(bugs).map(([name, bug]) => {
      const proof = proofs.get(bug.guarantee);
      if (proof === undefined)
        throw new Error(`"${name}": FEATURE_GUARANTEES lacks "${bug.guarantee}"`);
      return { ...bug, name, file, breaks: [], test: parseProof(proof) };
    }),
  );
}

function withSeeds(listSeeds: (count: number) => number[], mutants: readonly Mutant[]): Mutant[] {
  return mutants.map((mutant) => ({ ...mutant, listSeeds }));
}

function mutantsFor(simulator: KindName, ...lists: readonly Bugs[]): Mutant[] {
  const files = lists.flatMap((bugs) => Object.entries(bugs));
  return files.flatMap(([file, bugs]) =>
    Object.entries(bugs).flatMap(([name, bug]): Mutant[] => {
      const test = bug.test && ([`test/lib/${bug.test[0]}`, bug.test[1]] as const);
      const mutant = { ...bug, name, file: `src/lib/${file}`, simulator, test };
      const { breaksInSmallWorlds: breaks } = bug;
      if (breaks === undefined) return [mutant];
      const modelChecked = {
        name: `${name} (small worlds)`,
        simulator: 'elections/small',
        test: undefined,
        breaks,
      } as const;
      return [mutant, { ...mutant, ...modelChecked }];
    }),
  );
}
