/** Converts the result of `statfs` to bytes. */

export interface FileSystemStats {
  readonly blocks: number;
  readonly bfree: number;
  readonly bavail: number;
  readonly bsize: number;
  /** Older versions of Node do not report it. */
  readonly frsize?: number;
}

/** The unit of the block counts. `bsize` is the preferred size of a transfer, which is far larger on virtiofs. */
export function getBlockBytes({ frsize, bsize }: FileSystemStats): number {
  return frsize || bsize;
}
