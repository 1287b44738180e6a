import type { Host } from "./host.ts";

/**
 * A random integer below 2^30 that stays the same while the host runs. Add it to each id that is built from `host.epoch`: the
 * epoch begins again with an empty disk, and repeats after a disk was rolled back. A part that can be opened again passes
 * the result of `nextOpening` in place of the host.
 */
export function processIdOf(host: Pick<Host, "random">): number {
  return host.random.fork("process").between(0, 2 ** 30 - 1);
}
