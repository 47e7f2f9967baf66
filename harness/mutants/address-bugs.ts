/** Bugs that lock out a member whose address has changed, or undo an operator's move. */
import type { FeatureBugs } from './mutant.ts';

export const ADDRESS_BUGS: FeatureBugs = {
  'src/lib/server/core/election/cluster-guard.ts': {
    'addresses: a return to the address in MEMBERS counts as a move': {
      text: 'this.#configured = configured;',
      replacement: 'this.#configured = [];',
      guarantee: 'A member is accepted at its address in `MEMBERS`',
    },
  },
  'src/lib/server/core/election/address-check.ts': {
    'addresses: a member stays listed by IP address': {
      text: 'if (problem === null) master.setPeerUrl(member, member.bootId);',
      guarantee: 'The member list returns to the names of members',
    },
    'addresses: the master stays listed by IP address': {
      text: 'url: isAtOwnUrl ? ownUrl : url',
      replacement: 'url',
      guarantee: 'The member list returns to the name of the master',
    },
    'addresses: a node without a master never tries MEMBERS': {
      text: 'else if (this.#isMasterless) yield* this.#tryConfiguredAddresses();',
      guarantee: 'Members without a master find each other through `MEMBERS`',
    },
  },
  'src/lib/server/core/node.ts': {
    'addresses: a moved member reports its old entry of MEMBERS': {
      text: 'const { ownUrl } = this.#config.election as MembersConfig;',
      replacement:
        'const ownUrl = this.#config.election?.addresses.find(({ id }) => id === membership.id)?.url;',
      guarantee: "An operator's move is not undone",
    },
  },
};
