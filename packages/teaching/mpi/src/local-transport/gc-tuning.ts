import { setFlagsFromString } from "node:v8";

const earlyMb = 2;
const usualMb = 32;
/** Buffers of at least this length need a larger young generation, because several of them are in use at any time. */
const longBytes = 1 << 21;

/** Other versions of Node.js have a different name for the flag. */
const knowsFlag: boolean = process.versions.node.startsWith("24.");
let isEarly = false;
let isLong = false;

/**
 * Adapts the garbage collector to the length of the next buffer. By default, V8 marks the whole heap after every 40 MiB or so
 * of allocated buffers. For messages of 1 MiB, marking takes longer than receiving, although hardly any buffer is still in use.
 * With a smaller young generation, V8 frees buffers after every 8 MiB. Longer buffers would survive these collections, so they
 * need a larger young generation. The limit only affects buffers, not the size of the heap.
 */
export function expectBuffer(length: number): void {
  if (isLong || !knowsFlag) return;
  if (length >= longBytes) isLong = true;
  else if (isEarly) return;
  else isEarly = true;
  setFlagsFromString(`--scavenger-max-new-space-capacity-mb=${isLong ? usualMb : earlyMb}`);
}
