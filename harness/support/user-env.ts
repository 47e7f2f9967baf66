/**
 * The environment for npm and other commands of a user. A nested npm would read the outer npm's variables as options,
 * and a nested test its context.
 */
export const USER_ENV = {
  HOME: process.env.HOME,
  PATH: process.env.PATH,
  // A registry mirror may have a private CA, and the pinned Node does not read the system's certificates.
  NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS,
  NODE_V8_COVERAGE: '',
};
