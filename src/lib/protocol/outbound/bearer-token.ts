/**
 * Sends bearer tokens. A token often comes from an env file, and some loaders keep the quotes
 * around the value. Nodes accept a token with or without quotes, but older versions accept only the
 * form that they loaded. So a request with a rejected token is retried with the other forms.
 */
import { withoutQuotes } from '../encoding/quoted-string.ts';

type Headers = Readonly<Record<string, string>>;
type Form = (token: string) => string;

const asGiven: Form = (token) => token;
const FORMS = [asGiven, withoutQuotes, (token) => `"${token}"`, (token) => `'${token}'`] as Form[];

/** The last accepted form for each origin, recorded only if another form was rejected first. */
const accepted = new Map<string, Form>();

/**
 * Sends a request, and retries after a 401 until every form of its token was tried.
 * @param isOneShot whether the request cannot be resent, such as a stream
 */
export async function sendWithToken(
  url: string,
  headers: Headers,
  request: (headers: Headers) => Promise<Response>,
  isOneShot = false,
): Promise<Response> {
  const [, token] = /^bearer +(.*)$/i.exec(headers.authorization ?? '') ?? [];
  if (token === undefined) return request(headers);
  const { origin } = new URL(url);
  const rejected = new Set<string>();
  let response!: Response;
  for (const form of [accepted.get(origin) ?? asGiven, ...FORMS]) {
    const variant = form(token);
    if (rejected.has(variant)) continue;
    await response?.body?.cancel();
    response = await request({ ...headers, authorization: `Bearer ${variant}` });
    if (response.status !== 401 && rejected.size > 0) accepted.set(origin, form);
    if (response.status !== 401 || isOneShot) return response;
    rejected.add(variant);
  }
  return response;
}
