/** Preloaded into a node: each SIGUSR2 sets its wall clock two hours ahead, or back again. */
const JUMP_MS = 2 * 3_600_000;

const now = Date.now;
let offsetMs = 0;
Date.now = () => now() + offsetMs;
process.on('SIGUSR2', () => {
  offsetMs = JUMP_MS - offsetMs;
});
