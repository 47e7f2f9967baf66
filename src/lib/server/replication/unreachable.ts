/**
 * Distinguishes a peer that is known to be down from a peer that is merely unresponsive, whose
 * state is unknown.
 */

/**
 * Error codes that show that the peer is down: its host refuses the connection, the host is
 * unreachable, or DNS has no address for it. An unresponsive name server (`EAI_AGAIN`, `EAI_FAIL`)
 * proves nothing: the peer may be running and have the log.
 */
const DOWN_CODES: ReadonlySet<string> = new Set([
  'ECONNREFUSED',
  'EHOSTUNREACH',
  'EHOSTDOWN',
  'ENOTFOUND',
  'EAI_NONAME',
  'EAI_NODATA',
  'ConnectionRefused', // Bun
]);

/**
 * Error codes that concern only this machine: it has no route to such an address, often because it
 * lacks IPv6.
 */
const LOCAL_CODES: ReadonlySet<string> = new Set(['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT']);

/**
 * Syscalls on an established connection. The peer may have received data, and may still be running
 * behind a partition.
 */
const CONNECTED_SYSCALLS = ['read', 'write'];

interface FetchError extends Error {
  readonly code?: string;
  readonly syscall?: string;
  readonly cause?: unknown;
  readonly errors?: readonly FetchError[];
}

/**
 * Whether a `fetch` error shows that the peer is down: the connection is refused, the host is
 * unreachable, or the name has no address. If several addresses were tried, only those that this
 * machine can route to count.
 */
export function isDown(error: unknown): boolean {
  const { code = '', syscall = '', cause, errors = [] } = error as FetchError;
  const tried = errors.filter((attempt) => !LOCAL_CODES.has(attempt.code ?? ''));
  if (errors.length > 0) return tried.length > 0 && tried.every(isDown);
  const isUnreachable = DOWN_CODES.has(code) && !CONNECTED_SYSCALLS.includes(syscall);
  return isUnreachable || (cause instanceof Error && isDown(cause));
}
