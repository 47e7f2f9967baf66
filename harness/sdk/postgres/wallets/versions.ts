/** Later versions of the wallet service, as edits of its installed sources. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

function edit(directory: string, file: string, old: string | RegExp, next: string, target = file) {
  const source = readFileSync(join(directory, 'src', file), 'utf8');
  const edited = source.replace(old, next);
  assert(edited !== source, `${file} has no ${old}`);
  writeFileSync(join(directory, 'src', target), edited);
}

/** Adds the event type `bonus-granted`, with a command and a route. */
export function addBonuses(directory: string): void {
  const command = `grantBonus: (wallet: string, cents: number, options: CommandOptions) =>
    wallets.decide(wallet, () => ({ type: 'bonus-granted', wallet, cents }), options),`;
  const route = "case 'bonuses': return wallets.grantBonus(wallet, cents, options);";
  edit(directory, 'wallets.ts', 'definitions = {', "$& 'bonus-granted': event<Amount>(tagWallet),");
  edit(directory, 'wallets.ts', "case 'topped-up':", "$& case 'bonus-granted':");
  edit(directory, 'wallets.ts', 'return { events,', `$& ${command}`);
  edit(directory, 'wallets-http.ts', 'switch (operation) {', `$& ${route}`);
}

/** Step 1 of a rebuild: follows a second read model. */
export function addReadModel(directory: string, version: string): void {
  const file = `wallets-balances-${version}.ts`;
  edit(directory, 'wallets-balances.ts', /v1/g, version, file);
  const next = `await (await import('./${file}')).openBalances(log, wallets.events)`;
  edit(directory, 'wallets-main.ts', '[balances]', `[balances, ${next}]`);
}

/** Step 2 of a rebuild: queries and follows only that read model. */
export function switchReadModel(directory: string, version: string): void {
  edit(directory, 'wallets-main.ts', /\[balances, .*\]/, '[balances]');
  edit(directory, 'wallets-main.ts', /wallets-balances.*\.ts/, `wallets-balances-${version}.ts`);
}
