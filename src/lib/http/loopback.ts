/** Which hosts are this machine. A name that only looks like an address is not: anybody can own `127.example.com`. */
import { isIPv4 } from 'node:net';

/** An IPv6 address may have the brackets that it has in a URL. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\])$/i.test(host) || (isIPv4(host) && host.startsWith('127.'));
}
