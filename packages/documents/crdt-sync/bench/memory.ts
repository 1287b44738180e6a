import { setTimeout as sleep } from "node:timers/promises";

/** In bytes. `heap` includes buffers outside the JavaScript heap. */
export interface Memory {
  readonly rss: number;
  readonly heap: number;
}

export async function memory(): Promise<Memory> {
  // Buffers outside the heap are released between turns of the event loop.
  for (let i = 0; i < 3; i++) {
    globalThis.gc!();
    await sleep(100);
  }
  const { rss, heapUsed, external } = process.memoryUsage();
  return { rss, heap: heapUsed + external };
}
