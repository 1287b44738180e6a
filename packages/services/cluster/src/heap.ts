import { getHeapStatistics } from "node:v8";
import type { Space } from "./core/quota.ts";

/** V8's limit includes up to this much for young objects, which cannot hold a state. */
const youngBytes = 96 * 2 ** 20;

/** The memory that running requests may take. The rest of the heap is for their copies, the state and the program. */
export const requestMemoryBytes = (): number => heapSpace().bytes / 4;

export function heapSpace(): Space {
  const { heap_size_limit: limit } = getHeapStatistics();
  // The limit of a container may be lower than that of the heap.
  const ofContainer = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return { kind: "heap", bytes: Math.min(Math.max(limit - youngBytes, limit / 4), ofContainer) };
}
