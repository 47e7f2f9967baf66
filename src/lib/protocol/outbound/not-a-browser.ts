/** The header by which nodes and clients pass a node's checks of browser requests. */

/**
 * Marks a request as a program's. A browser drops this header if a page sets it, and sends its own
 * only together with `Sec-Fetch-Site`. Node's `fetch` adds it only over
 * HTTPS and to loopback.
 */
export const NOT_A_BROWSER = { 'sec-fetch-mode': 'cors' } as const;
