import { PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";

/** The size of both halves of the young generation together. */
const bytesMax = 24 * 2 ** 20;

/**
 * Keeps V8's young generation small. Most objects of a write survive in the store's history, so V8 would grow the young generation
 * to 128 MiB, more than the rest of the process needs. `--max-semi-space-size` has no effect once the process runs, so this
 * stops the growth instead. Does nothing if the user has given that flag, and on versions of Node.js where it is untested.
 */
export function limitYoungHeap(): void {
  const flags = `${process.execArgv} ${process.env.NODE_OPTIONS}`;
  if (!process.versions.node.startsWith("24.") || /semi[-_]space/.test(flags)) return;
  let mayGrow = true;
  new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
    // V8 shrinks the young generation of an idle process, which may then grow again.
    const isSmall = (young?.space_size ?? 0) < bytesMax;
    if (isSmall !== mayGrow) setFlagsFromString(`--semi-space-growth-factor=${isSmall ? 2 : 1}`);
    mayGrow = isSmall;
  }).observe({ type: "gc" });
}
