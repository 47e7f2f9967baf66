/** What the client uses of a response, whether it has come from `fetch` or as the result of a line. */

/** `get` takes a name in lower case. */
export type HeaderReader = Pick<Headers, 'get'>;

export interface ResponseHead {
  readonly url: string;
  readonly status: number;
  readonly ok: boolean;
  readonly headers: HeaderReader;
}

/** The result of a line of `POST /reads`. Building a `Response` would cost more than the whole read. */
export interface LineResponse extends ResponseHead {
  readonly bodyText: string;
}
