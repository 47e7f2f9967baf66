/** Starts a streams gateway. */
import { spawnScript } from './processes.ts';

/** Waits until the gateway has read the log of these nodes. */
export async function startGateway(nodes: readonly string[], options: readonly string[] = []) {
  const args = ['streams', '--port', '0', '--nodes', nodes.join(), ...options];
  const gateway = await spawnScript(['src/cli.ts', ...args]).listening();
  await gateway.waitForEvent('streams-loaded');
  return gateway;
}
