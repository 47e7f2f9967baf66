/**
 * The second half of the health check in the Dockerfile: is a container healthy whose node answers, but is not ready? In a
 * swarm it is. There a task has no name until it is healthy, so that nobody could send it the log, and one that is not healthy
 * is replaced. Elsewhere it is healthy only while it is isolated: see isolated.ts.
 */
import { getServers, promises } from 'node:dns';
import { networkInterfaces } from 'node:os';
import { staysIsolated } from './isolated.ts';

/** The name server of Docker's own networks. */
const NAME_SERVER = '127.0.0.11';
/** `stack_s1.1.` and 25 characters more, in its network. */
const NAME_OF_TASK = /\.\w+\.[a-z0-9]{25}\./;

/** The names that Docker gives the addresses of this container. */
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

/** A task has no name at first; every other container has one from its start. */
async function isTaskOfSwarm(): Promise<boolean> {
  if (!getServers().includes(NAME_SERVER)) return false;
  const names = await ownNames();
  return names.length === 0 || names.some((name) => NAME_OF_TASK.test(name));
}

process.exit((await isTaskOfSwarm()) || (await staysIsolated()) ? 0 : 1);
