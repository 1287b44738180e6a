/** Up to this length, V8 stores a typed array's data inside the object, which is cheap. */
const insideMax = 8;
/** Up to this length, memory comes from a slab, because a separate allocation costs more than filling it. */
const slabbedMax = 128;
const slabCounters = 1024;

let slab = new ArrayBuffer(slabCounters * 8);
let used = 0;

/**
 * Allocates `count` zeroed counters. Slab memory is never reused and never leaves the package, so the shared buffer has no
 * visible effect. A long-lived vector keeps at most its 8 KiB slab alive.
 */
export function allocate(count: number): Float64Array {
  if (count <= insideMax || count > slabbedMax) return new Float64Array(count);
  if (used + count > slabCounters) {
    slab = new ArrayBuffer(slabCounters * 8);
    used = 0;
  }
  const counters = new Float64Array(slab, used * 8, count);
  used += count;
  return counters;
}

/** Copies counters into new memory. */
export function copy(counters: Float64Array): Float64Array {
  const result = allocate(counters.length);
  for (let i = 0; i < counters.length; i++) result[i] = counters[i]!;
  return result;
}
