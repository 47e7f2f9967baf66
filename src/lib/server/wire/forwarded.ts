/**
 * The header with which a node marks its requests to the routes of clients. Such a request is never
 * forwarded again, and an injected partition blocks it.
 */
export const FORWARDED = 'replicated-log-passed-on';
