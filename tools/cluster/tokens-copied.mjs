/**
 * Waits until this machine of a swarm has the expected tokens.json, and prints each new reason for
 * the wait. It runs in a container, like a node, and takes its settings from the environment:
 *   TOKENS_VERSION   the first digits of the file's SHA-256
 *   MACHINE          the name of this machine
 *   WAIT_SECONDS     exit with 1 after this time
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 250;

const { TOKENS_VERSION, MACHINE, WAIT_SECONDS } = process.env;

/** The reason to wait; null if there is none. */
function findReason() {
  try {
    const digest = hash('sha256', readFileSync('/tokens/tokens.json'));
    return digest.startsWith(TOKENS_VERSION) ? null : `${MACHINE} has another tokens.json`;
  } catch (error) {
    return `user ${process.getuid()} cannot read tokens.json on ${MACHINE} (${error.code})`;
  }
}

let printed = null;
for (let reason = findReason(); reason !== null; reason = findReason()) {
  if (reason !== printed) console.log(reason);
  printed = reason;
  if (process.uptime() > Number(WAIT_SECONDS)) process.exit(1);
  await sleep(POLL_MS);
}
