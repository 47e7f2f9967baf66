/** Tests take their ports from the launcher's allocator, so they never collide with a node. */
export { freePort, freePorts } from '../../../src/lib/launcher/ports.ts';
