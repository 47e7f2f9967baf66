import { isIPv4 } from 'node:net';

/** Whether an address (IPv6 also in brackets) or a name means this machine. Anybody can own `127.example.com`. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\])$/i.test(host) || (isIPv4(host) && host.startsWith('127.'));
}
