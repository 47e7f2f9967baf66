/** The tokens of clients, shared and named: which one a request has, and what it permits. */
import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { withoutQuotes } from '../../../protocol/encoding/quoted-string.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { readBearerToken } from '../headers.ts';

/** Each role has the rights of the earlier ones. */
export const TOKEN_ROLES = ['read', 'append', 'admin'] as const;
export type TokenRole = (typeof TOKEN_ROLES)[number];

export interface ClientToken {
  /** Its name in `TOKENS_FILE`, or the variable of a shared token. */
  readonly name: string;
  readonly isNamed: boolean;
  readonly digest: string;
  readonly role: TokenRole;
  /** The token reads only messages that have one of these tags; null for all messages. */
  readonly reads: readonly string[] | null;
}

/** By their digests. */
export type TokenTable = ReadonlyMap<string, ClientToken>;

export interface SharedTokens {
  readonly apiToken: string | null;
  /** Client tokens with fewer rights. They apply only together with `apiToken`. */
  readonly appendToken?: string | null;
  readonly readToken?: string | null;
}

/** What a route requires of a client token. */
export interface RequiredRights {
  readonly method: string;
  /** The least role that suffices. By default that is `read` for a GET, and `admin` for other methods. */
  readonly grantedTo?: 'append' | 'read';
  /** Whether the handler calls `requireReadable` with its filter. Every other route is closed to a token with `reads`. */
  readonly checksReads?: true;
}

export function digestToken(token: string): string {
  return hash('sha256', token);
}

export function findRequiredRole({ method, grantedTo }: RequiredRights): TokenRole {
  return grantedTo ?? (method === 'GET' ? 'read' : 'admin');
}

export class ClientTokens {
  /** The tokens of `TOKENS_FILE`. */
  named: TokenTable = new Map();
  readonly #shared = new Map<string, ClientToken>();

  constructor({ apiToken, appendToken, readToken }: SharedTokens) {
    const add = (name: string, role: TokenRole, token: string | null = null) => {
      if (token === null) return;
      const digest = digestToken(token);
      this.#shared.set(digest, { name, isNamed: false, digest, role, reads: null });
    };
    add('READ_TOKEN', 'read', readToken);
    add('APPEND_TOKEN', 'append', appendToken);
    add('API_TOKEN', 'admin', apiToken);
  }

  /** The token of this request, quoted or not. Throws a 401 if it has no valid one, or a 403. */
  admit(req: IncomingMessage, route: RequiredRights): ClientToken {
    const sent = readBearerToken(req);
    if (sent === '') throw new HttpProblem('unauthorized', "send 'Authorization: Bearer <token>'");
    const token = this.#find(sent) ?? this.#find(withoutQuotes(sent));
    if (token === undefined)
      throw new HttpProblem('unauthorized', 'the token is wrong, revoked, or not loaded yet');
    const required = findRequiredRole(route);
    if (TOKEN_ROLES.indexOf(token.role) < TOKEN_ROLES.indexOf(required))
      throw new HttpProblem('forbidden', describeMissingRole(token, required));
    if (route.checksReads === undefined) requireReadable(token, null);
    return token;
  }

  /** Whether a token that was admitted earlier has since been removed, or has other rights. */
  isRevoked(token: ClientToken): boolean {
    return token.isNamed && JSON.stringify(this.named.get(token.digest)) !== JSON.stringify(token);
  }

  /** The time of a lookup depends only on the digest, so it reveals nothing about a token. */
  #find(token: string): ClientToken | undefined {
    const digest = digestToken(token);
    return this.#shared.get(digest) ?? this.named.get(digest);
  }
}

/** Throws a 403 unless the token may read every message that matches the filter; null matches all. */
export function requireReadable(token: ClientToken | null, filter: TagFilter | null): void {
  if (!token?.reads) return;
  const { name, reads } = token;
  if (filter?.alternatives.every((tags) => tags.some((tag) => reads.includes(tag)))) return;
  const detail = `the token of ${name} may only use GET /messages, with one of these tags in each alternative of its filter: ${reads.join(', ')}`;
  throw new HttpProblem('forbidden', detail);
}

function describeMissingRole({ name, isNamed, role }: ClientToken, required: TokenRole): string {
  if (isNamed) return `this request needs the role ${required}; the token of ${name} has ${role}`;
  const needed = required === 'append' ? 'APPEND_TOKEN or API_TOKEN' : 'API_TOKEN';
  return `this request needs ${needed}; got ${name}`;
}
