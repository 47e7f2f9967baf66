/**
 * Recognizes loopback hosts. A DNS name that merely looks like a loopback address, such as
 * `127.example.com`, is not one.
 */
import { isIPv4 } from 'node:net';

/**
 * Whether the host is `localhost` or a loopback address. An IPv6 address may be in brackets, as in
 * a URL.
 */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\])$/i.test(host) || (isIPv4(host) && host.startsWith('127.'));
}
