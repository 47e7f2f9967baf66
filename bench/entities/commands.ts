/** One process's slice of commands, in a closed loop. */
import type { Wallets } from './wallets.ts';

export interface CommandSlice {
  /** The commands take turns among these wallets. */
  readonly ids: readonly string[];
  readonly callers: number;
  readonly limit: { readonly commands: number } | { readonly ms: number };
}

export interface CommandCounts {
  readonly perSecond: number;
  readonly longestWaitMs: number;
  /** The successful commands, by wallet. */
  readonly charges: Readonly<Record<string, number>>;
}

/**
 * The rate is taken at the first result that reaches the limit. Later results count only as waits and
 * charges, so that a system's rate does not include the idle time of its last backoffs.
 */
export async function runCommands(
  charge: Wallets['charge'],
  { ids, callers, limit }: CommandSlice,
  now = () => performance.now(),
): Promise<CommandCounts> {
  const charges: Record<string, number> = {};
  const start = now();
  let sent = 0;
  let completed = 0;
  let longestWaitMs = 0;
  let perSecond: number | undefined;
  const loop = async () => {
    while (perSecond === undefined) {
      const id = ids[sent % ids.length] as string;
      const sentAt = now();
      sent += 1;
      await charge(id);
      completed += 1;
      charges[id] = (charges[id] ?? 0) + 1;
      longestWaitMs = Math.max(longestWaitMs, now() - sentAt);
      const elapsedMs = now() - start;
      if ('ms' in limit ? elapsedMs >= limit.ms : completed >= limit.commands)
        perSecond ??= (1000 * completed) / elapsedMs;
    }
  };
  await Promise.all(Array.from({ length: callers }, loop));
  return { perSecond: perSecond as number, longestWaitMs, charges };
}
