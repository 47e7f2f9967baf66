/** Builds commands, and applies them to a state machine without a log. */
import type { Command, Create } from '../../src/lib/streams/commands.ts';
import type { StateMachine } from '../../src/lib/streams/state-machine.ts';

export function create(path: string, more: Partial<Create> = {}): Create {
  return { op: 'create', path, lifetimeMs: 0, limits: [10_000, 1e9], ...more };
}

export function apply(machine: StateMachine, command: Command, text = '', time = 1) {
  const position = { id: '', index: 0, known: 0, seq: 1, bytes: 0 };
  return machine.apply({ ...position, command, data: Buffer.from(text), time })?.result;
}
