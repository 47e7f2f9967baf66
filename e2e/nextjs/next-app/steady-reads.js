/** Under `READ_STEADILY`, keeps a stream of reads open on the client that pages use. */
async function readSteadily() {
  const { log } = await import('./app/blog.js');
  for (;;) await log.read({ tags: ['steady'] });
}

if (process.env.READ_STEADILY) readSteadily().catch(console.error);
