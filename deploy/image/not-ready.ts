/**
 * The second half of the Dockerfile's health check, for a node that responds but is not ready. A
 * swarm task counts as healthy: it has no DNS record until it is healthy, so the master could never
 * replicate to it, and the swarm would replace it. Any other container is healthy only while it is
 * isolated (see isolated.ts).
 */
import { getServers, promises } from 'node:dns';
import { networkInterfaces } from 'node:os';
import { staysIsolated } from './isolated.ts';

/** Docker's embedded DNS server, used on user-defined networks. */
const DOCKER_DNS = '127.0.0.11';
/** Matches the DNS name of a swarm task: `stack_s1.1.`, a 25-character id, then the network. */
const TASK_NAME = /\.\w+\.[a-z0-9]{25}\./;

/** The reverse DNS names of this container's addresses. */
async function ownNames(): Promise<string[]> {
  const resolver = new promises.Resolver({ timeout: 1000, tries: 1 });
  const addresses = Object.values(networkInterfaces())
    .flatMap((all = []) => all)
    .filter(({ family, internal }) => family === 'IPv4' && !internal);
  const names = addresses.map(({ address }) => {
    const reversed = address.split('.').reverse().join('.');
    return resolver.resolvePtr(`${reversed}.in-addr.arpa`).catch(() => []);
  });
  return (await Promise.all(names)).flat();
}

/** A swarm task has no DNS name at first; any other container has one from the start. */
async function isSwarmTask(): Promise<boolean> {
  if (!getServers().includes(DOCKER_DNS)) return false;
  const names = await ownNames();
  return names.length === 0 || names.some((name) => TASK_NAME.test(name));
}

process.exit((await isSwarmTask()) || (await staysIsolated()) ? 0 : 1);
