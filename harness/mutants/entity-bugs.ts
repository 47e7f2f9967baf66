/** Bugs in the commands and the cache of entities. */
import type { FeatureBugs } from './mutant.ts';

export const ENTITY_BUGS: FeatureBugs = {
  'src/lib/sdk/events/entities/run-cycle.ts': {
    'entities: a rejection is not confirmed': {
      text: '&& !readsFirst;',
      replacement: '&& false;',
      guarantee: "A command's `null` or throw is linearizable",
    },
    'entities: ids of cached events are not looked up': {
      text: 'ids.lookUp(await ids.register())',
      replacement: '(await ids.register(), [])',
      guarantee: 'A repeated `commandId` runs no decider',
    },
  },
  'src/lib/sdk/events/entities/reads.ts': {
    'entities: a trim before the cached position is ignored': {
      text: 'batch.start > from',
      replacement: 'batch.start > next',
      guarantee: 'An entity throws on a trimmed log',
    },
  },
  'src/lib/sdk/events/entities/catch-up.ts': {
    'entities: only a shorter log drops a state': {
      text: '!continuesPosition(end, position)',
      replacement: 'Number.parseInt(end) < Number.parseInt(position)',
      guarantee: 'No cached state survives a restore',
    },
  },
  'src/lib/sdk/events/entities/commit.ts': {
    'entities: an append has no condition': {
      text: '{ tags, unless, w:',
      replacement: '{ tags, w:',
      guarantee: 'A command appends nothing on an outdated state',
    },
    'entities: an append has the default w': {
      text: "w: 'majority', ",
      replacement: '',
      guarantee: 'A command is stored at `majority`',
    },
    'entities: a 413 fails the whole cycle': {
      text: '[400, 413, 507]',
      replacement: '[400, 507]',
      guarantee: 'A command that is too large fails no other',
    },
    'entities: the condition has only the first entity': {
      text: 'entities.map((entity) => entity.tags)',
      replacement: 'entities[0].tags',
      guarantee: '`decideAcross` checks all its entities',
    },
    'entities: a rejected append hides a repeat': {
      text: 'if (error instanceof ProblemError)',
      replacement: 'if (false)',
      guarantee: "A repeat's run on an outdated state is discarded",
    },
  },
  'src/lib/sdk/client/read/read-current.ts': {
    'entities: reads are not linearizable': {
      text: "readConcern: 'linearizable'",
      replacement: "readConcern: 'majority'",
      guarantee: 'A command is not decided at a lagging node',
    },
  },
  'src/lib/sdk/events/entities/draft.ts': {
    'entities: a throw is reported at once': {
      text: 'this.#reports.push(() => command.reject(error));',
      replacement: 'command.reject(error);',
      guarantee: 'An outcome is reported only after its cycle has committed',
    },
    'entities: a cycle stores one id twice': {
      text: 'if (original !== undefined)',
      replacement: 'if (false)',
      guarantee: 'Racing commands with one id are stored once',
    },
    'entities: only the first event is checked': {
      text: 'if (!entities.some(',
      replacement: 'if (index === 0 && !entities.some(',
      guarantee: 'Each event matches an entity of its command',
    },
    'entities: a decider gets the cached state': {
      text: '(entity) => this.#takeCopy(entity)',
      replacement: '(entity) => this.#states.get(entity)',
      guarantee: 'A decider cannot change the cached state',
    },
    'entities: ids of appended events are forgotten': {
      text: 'entity.seenIds.add(tags);',
      replacement: ';',
      guarantee: 'An old `commandId` is remembered',
    },
  },
  'src/lib/sdk/events/entities/command-tags.ts': {
    'entities: entities share their command ids': {
      text: '[sortedTags, commandId]',
      replacement: '[commandId]',
      guarantee: 'A `commandId` belongs to one entity',
    },
  },
  'src/lib/sdk/events/entities/scheduler.ts': {
    'entities: a busy process never pauses': {
      text: 'streak.takePauseMs(Date.now())',
      replacement: '0',
      guarantee: 'A busy entity pauses for other processes',
    },
    'entities: conflicts do not shorten a draft': {
      text: 'draftLimit.noteConflict();',
      replacement: ';',
      guarantee: 'A burst finishes beside another writer',
    },
    'entities: only the number of conflicts warns': {
      text: 'isSlow ?',
      replacement: 'false ?',
      guarantee: 'A command warns after 10 s of conflicts',
    },
    "entities: a render's end fails the whole cycle": {
      text: 'commands.slice(0, 1)',
      replacement: 'commands',
      guarantee: "A static render fails no other request's command",
    },
  },
  'src/lib/sdk/events/entities/entity.ts': {
    "entities: events share a schema's default": {
      text: 'copyEvent(event, JSON.parse(message))',
      replacement: 'event',
      guarantee: "Entities do not share a schema's default",
    },
    "entities: evolve gets a copy of a transform's constant": {
      text: 'JSON.parse(message)',
      replacement: 'undefined',
      guarantee: "`evolve` recognizes a transform's constant",
    },
    'entities: the constant of initial is shared': {
      text: 'next === this.#initial',
      replacement: 'false',
      guarantee: 'Entities do not share the constant of `initial`',
    },
    'entities: commands hide a stored constant': {
      text: 'this.#rules.sharingCheck.wrap(this.#evolve)',
      replacement: 'this.#evolve',
      guarantee: 'Commands warn of a stored constant',
    },
    'entities: ids of read events are forgotten': {
      text: 'this.seenIds.add(entry.tags);',
      replacement: '',
      guarantee: "Another process's `commandId` is remembered",
    },
  },
  'src/lib/sdk/events/entities/state-builder.ts': {
    'entities: a small state keeps a constant': {
      text: 'this.#size <= SMALL_STATE_SIZE_MAX',
      replacement: 'false',
      guarantee: 'A small state shares no constant',
    },
    'entities: a new type of event is not checked': {
      text: 'this.#profile.noteEvent(event)',
      replacement: 'false',
      guarantee: 'A large state shares no constant of an unfamiliar event',
    },
    'entities: modified constants count as harmless': {
      text: 'this.#profile.modifiesShared ||',
      replacement: '',
      guarantee: 'A large state shares no constant that it often stores',
    },
  },
  'src/lib/sdk/client/static-render.ts': {
    "entities: a render's end does not end its call": {
      text: 'scope?.call?.abort(error);',
      replacement: '',
      guarantee: '`load` ends a static render',
    },
  },
};
