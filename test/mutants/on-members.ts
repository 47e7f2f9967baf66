/** Bugs in who counts, and in how a master changes that: each rule of `election/member-changes.ts` and `membership.ts` left out. */
import type { Bugs } from './mutant.ts';

export const ON_MEMBERS: Bugs = {
  'replication/peer.ts': {
    'acks of disks count that no list names': {
      text: 'this.#context.voters.isFixed ? this.isMember : this.isComplete;',
      replacement: 'this.isMember;',
      breaks: ['w-is-held', 'majority-survives', 'committed-is-final', 'waiters-are-answered'],
    },
  },
  'recovery/recovery.ts': {
    'disks vote that no list names': {
      text: 'this.#voters.isComplete(id, claim);',
      replacement: 'id !== this.#config.nodeId || this.#voters.isComplete(id, claim);',
      breaks: ['takeover-by-rule'],
    },
  },
  'election/listed-voters.ts': {
    'who takes over does not write the list again': {
      text: 'return this.#membership.write({ logId, epoch, writer, version: 0, members });',
      replacement: 'return members.length > 0;',
      breaks: ['admitted-by-rule'],
    },
  },
  'recovery/completeness.ts': {
    'fewer than a majority of the members elect': {
      text: 'const required = majorityOf(members.length); if (members[0]',
      replacement:
        'const required = members.length - majorityOf(members.length) + 1; if (members[0]',
      breaks: ['takeover-by-rule'],
    },
  },
  'election/member-changes.ts': {
    'the list changes before a majority has the one before': {
      text: 'if (!isSettled) return false;',
      breaks: ['admitted-by-rule'],
    },
    'the list changes before a majority has all that is committed': {
      text: 'if (!isCarried || hasOldMember(this.#cluster)) return false;',
      replacement: 'if (hasOldMember(this.#cluster)) return false;',
      breaks: ['admitted-by-rule'],
    },
    'the seat of a lost disk is never vacant': {
      text: 'const isVacated = seat.disk !== null && members.length % 2 === 1;',
      replacement: 'const isVacated = false;',
      breaks: ['one-seat-at-a-time'],
    },
    'a list is written whose members could not elect a master': {
      text: `return one !== null && this.#lackOf(one) === null;
    });
    if (!members || !this.#isProven(members, now)) return false;`,
      replacement: 'return one !== null; }); if (!members) return false;',
      breaks: ['electable-list'],
    },
  },
  'replication/cluster.ts': {
    'the list changes before a majority has the log that was taken over': {
      text: 'return Math.max(this.#replica.committed, this.#replica.newest.firstSeq - 1);',
      replacement: 'return this.#replica.committed;',
      breaks: ['admitted-by-rule'],
    },
  },
  'election/membership.ts': {
    'a new disk has the identity of the lost one': {
      text: 'if (mayBeFirst && this.#replica.isComplete) return firstDisk(id);',
      replacement: 'if (mayBeFirst) return firstDisk(id);',
      breaks: ['takeover-by-rule', 'majority-survives', 'w-is-held', 'complete-is-earned'],
    },
  },
  'node.ts': {
    'a member with a new disk is ready before the list names that': {
      text: 'this.#membership?.isListed === true && !this.isComplete;',
      replacement: 'false;',
      breaks: ['works-again'],
    },
    'a master goes on that has met a newer list': {
      seed: 453,
      text: "if (this.#membership?.learn(list)) this.#master?.stepDown('it has met a newer list of members');",
      replacement: 'this.#membership?.learn(list);',
      breaks: ['one-acknowledges', 'takeover-by-rule', 'admitted-by-rule', 'works-again'],
    },
  },
  'master.ts': {
    'a majority stays what it was when members come and go': {
      text: 'this.#tracker.resize(this.nodes);',
      breaks: [
        'waiters-are-answered',
        'crash',
        'w-is-held',
        'committed-is-final',
        'receipt-is-exact',
        'works-again',
      ],
    },
  },
};
