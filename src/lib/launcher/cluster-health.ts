/** Judges a cluster by the `/health` reports of its nodes. */
import type { Health, MasterHealth } from '../client/admin/health.ts';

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

/** Whether all secondaries of a fixed master are Healthy and have all acknowledged entries. */
export function isFixedClusterHealthy({ status, secondaries }: MasterHealth): boolean {
  return status === 'ok' && secondaries.every(({ complete }) => complete);
}

/** Whether all members follow one master, are Healthy, and have all acknowledged entries. */
export function isElectedClusterHealthy(reports: readonly Health[], members: number): boolean {
  return (
    reports.length === members &&
    findAgreedMaster(reports)?.status === 'ok' &&
    reports.every(({ complete }) => complete)
  );
}
