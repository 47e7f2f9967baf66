/** The lines of `health` about the log's size, the room left and the retention. */
import type { ClusterView, NodeRow } from './cluster-view.ts';
import { formatDuration } from './duration.ts';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function formatRoom({ room, limits = {}, nodes }: ClusterView): string[] {
  const disks = nodes.flatMap(formatDisk);
  // An older master reports no size, and possibly not its retention either.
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

function formatDisk({ node, room }: NodeRow): string[] {
  const { diskFreeBytes: free, diskSizeBytes: size } = room ?? {};
  if (free === undefined || size === undefined) return [];
  return [`disk: ${node} has ${formatBytes(free)} of ${formatBytes(size)} free`];
}

function formatBytes(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${UNITS[power]}`;
}
