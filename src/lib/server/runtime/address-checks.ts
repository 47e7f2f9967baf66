/** Performs the probes of `core/election/address-check.ts`. */

import { AddressCheck } from '../core/election/address-check.ts';
import type { MembersConfig } from '../core/election/membership.ts';
import { isSameMaster } from '../core/node-ports.ts';
import { discardConnection } from '../replication/peer-fetch.ts';
import { runProbes } from '../replication/run-probes.ts';
import type { NodeDriver } from './driver.ts';

/** Checks the members' addresses periodically, until the node stops. */
export async function keepCheckingAddresses(
  driver: NodeDriver,
  config: MembersConfig,
): Promise<void> {
  const check = new AddressCheck(driver.core, config, () => driver.now());
  const probe = (url: string) => {
    // An existing connection outlives an expired certificate, and the old address of a name.
    discardConnection(url);
    return driver.identify(url);
  };
  while (!driver.stopping.aborted) {
    await runProbes(check.run(), probe);
    const known = driver.core.masterAt(driver.now());
    await driver.until((master) => !isSameMaster(master, known), check.pauseMs);
  }
}
