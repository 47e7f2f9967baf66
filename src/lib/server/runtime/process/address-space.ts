/**
 * Detects a limit on virtual memory that breaks `fetch`. Its HTTP parser is WebAssembly, for which
 * Node reserves about 10 GB of address space. Without that, every request fails as if the other
 * node were down.
 */

const PROBLEM =
  'fetch cannot reserve its address space: raise the limit on virtual memory (ulimit -v, or LimitAS in systemd), or set NODE_OPTIONS=--disable-wasm-trap-handler';

interface Runtime {
  readonly WebAssembly?: { readonly Memory: new (pages: { initial: number }) => object };
}

let problem: string | null | undefined;

/** The cause and the remedy if `fetch` cannot work; otherwise null. */
export function addressSpaceProblem(): string | null {
  // A second probe would compete with the reservation that `fetch` has made meanwhile.
  if (problem === undefined) problem = canReserve() ? null : PROBLEM;
  return problem;
}

function canReserve(): boolean {
  const { WebAssembly } = globalThis as Runtime;
  try {
    if (WebAssembly !== undefined) new WebAssembly.Memory({ initial: 1 });
    return true;
  } catch {
    return false;
  }
}
