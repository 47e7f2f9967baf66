/** The platform suite. It uses only the installed package, and no shell or signal that Windows lacks. */
import './responses.ts';
import './reads.ts';
import './workers.ts';
import './events.ts';
import './entities.ts';
import './disks.ts';
import './proxies.ts';
import './tokens.ts';

console.log(`runtime: ${process.versions.bun ?? process.version} on ${process.platform}`);
