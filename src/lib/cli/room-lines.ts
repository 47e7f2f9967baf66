/** The lines of `health` about the log's size, the room left and the retention. */
import type { ClusterView, NodeRow } from './cluster-view.ts';
import { formatDuration } from './duration.ts';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
/** As in the alert rules. */
const ALMOST_FULL_SHARE = 0.8;

export function formatRoom({ room, limits = {}, nodes }: ClusterView): string[] {
  const disks = nodes.flatMap(formatDisk);
  // Without a master, the size and the retention are unknown.
  if (room === undefined) return disks;
  const { sizeBytes, sizeLimitBytes: limit } = room;
  const left =
    limit === undefined
      ? ', no size limit'
      : ` of ${formatBytes(limit)}, ${formatBytes(Math.max(0, limit - sizeBytes))} left`;
  const { retainMs, retainBytes, retainMessages } = limits;
  const retention = [
    retainMs && formatDuration(retainMs),
    retainBytes && formatBytes(retainBytes),
    retainMessages && `${retainMessages.toLocaleString('en')} messages`,
  ].filter(Boolean);
  return [
    `log: ${formatBytes(sizeBytes)}${left}; retention: ${retention.join(' or ') || 'none'}`,
    ...disks,
  ];
}

/** A warning for each size limit and disk that is almost used up. */
export function listRoomWarnings({ room, nodes }: ClusterView): string[] {
  const warn = (subject: string, usedBytes = 0, sizeBytes = Number.POSITIVE_INFINITY) =>
    usedBytes >= ALMOST_FULL_SHARE * sizeBytes
      ? [`${subject} is ${Math.floor((100 * usedBytes) / sizeBytes)}% full`]
      : [];
  const disks = nodes.flatMap((row) => {
    const { diskFreeBytes: free = 0, diskSizeBytes: size } = row.room ?? {};
    return size === undefined ? [] : warn(`the disk of ${row.node}`, size - free, size);
  });
  return [...warn('the log', room?.sizeBytes, room?.sizeLimitBytes), ...disks];
}

function formatDisk({ node, room }: NodeRow): string[] {
  const { diskFreeBytes: free, diskSizeBytes: size } = room ?? {};
  if (free === undefined || size === undefined) return [];
  return [`disk: ${node} has ${formatBytes(free)} of ${formatBytes(size)} free`];
}

function formatBytes(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${UNITS[power]}`;
}
