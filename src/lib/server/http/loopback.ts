/**
 * Recognizes loopback hosts. A DNS name that merely looks like a loopback address, such as
 * `127.example.com`, is not one.
 */
import { isIPv6 } from 'node:net';

/**
 * Whether the host is `localhost` or a loopback address. An IPv6 address may be in brackets, as in
 * a URL. No other name counts, because what it resolves to can change.
 */
export function isLoopback(host: string): boolean {
  if (/^(?:localhost|127\.0\.0\.1)$/i.test(host)) return true;
  if (/^127(?:\.\d+){1,3}$/.test(host)) return URL.canParse(`http://${host}`);
  const address = host.replace(/^\[(.*)\]$/, '$1');
  const url = `http://[${address}]`;
  if (!isIPv6(address) || !URL.canParse(url)) return false;
  // A URL has one spelling for each address: `::ffff:127.0.0.1` becomes `::ffff:7f00:1`.
  return /^\[::(?:1|ffff:7f[\da-f]{2}:[\da-f]+)\]$/.test(new URL(url).hostname);
}
