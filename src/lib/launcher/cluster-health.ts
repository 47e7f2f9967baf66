/** Judges a cluster by the `/health` reports of its nodes. */
import type { Health, MasterHealth } from '../sdk/client/admin/health.ts';

/** The report of the only master, if it accepts appends and all other reporting nodes follow it. */
export function findAgreedMaster(reports: readonly Health[]): MasterHealth | null {
  const [master, rival] = reports.filter((report) => report.role === 'master');
  if (master === undefined || rival !== undefined) return null;
  const isWritable = master.status === 'ok' || master.status === 'degraded';
  const isFollowed = reports.every(
    (report) => report === master || report.master?.id === master.nodeId,
  );
  return isWritable && isFollowed ? master : null;
}

/** A full log or disk makes a master `degraded` too, but no wait for its nodes would end that. */
export function areAllNodesUp({ status, logFull, diskFull, secondaries }: MasterHealth): boolean {
  if (status !== 'degraded' || !(logFull || diskFull)) return status === 'ok';
  return secondaries.every((secondary) => secondary.status === 'Healthy');
}

/** Whether all secondaries of a fixed master are Healthy and have all acknowledged entries. */
export function isFixedClusterHealthy(master: MasterHealth): boolean {
  return areAllNodesUp(master) && master.secondaries.every(({ complete }) => complete);
}

/** Whether all members follow one master, are Healthy, and have all acknowledged entries. */
export function isElectedClusterHealthy(reports: readonly Health[], members: number): boolean {
  const master = findAgreedMaster(reports);
  return (
    reports.length === members &&
    master !== null &&
    areAllNodesUp(master) &&
    reports.every(({ complete }) => complete)
  );
}
