/** Does what `setGlobalDispatcher(new Agent({ connections }))` does, without the undici package. */
export async function limitConnections(connections) {
  // Node creates the global dispatcher on first use.
  await fetch('data:,');
  const name = Object.getOwnPropertySymbols(globalThis)
    .filter(({ description }) => description.startsWith('undici.globalDispatcher'))
    .sort((a, b) => b.description.localeCompare(a.description))[0];
  globalThis[name] = new globalThis[name].constructor({ connections });
}
