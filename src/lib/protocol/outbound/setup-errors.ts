/** Describes the failures of `fetch` that last until an address or a certificate is changed. */
import { describeTlsError } from './tls-errors.ts';

const REDIRECT =
  'it returned a redirect, which is never followed; use the address that it redirects to, such as https:// instead of http://';

/** The cause and the fix of a TLS error or a redirect; null for any other error. */
export function describeSetupError(error: unknown): string | null {
  return isRedirect(error) ? REDIRECT : describeTlsError(error);
}

/** Whether `redirect: 'error'` has caused this error. Bun sets a code, Node only a message, and browsers neither. */
function isRedirect(error: unknown): boolean {
  const { code, message, cause } = error as Error & { readonly code?: unknown };
  if (code === 'UnexpectedRedirect' || message === 'unexpected redirect') return true;
  return cause !== undefined && cause !== null && isRedirect(cause);
}
