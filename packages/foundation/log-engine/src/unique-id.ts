import type { Host, Random } from "@coterie/node-kit";

/** One stream for each process. A new fork would repeat its numbers when the process opens a log again. */
const streams: WeakMap<Random, Random> = new WeakMap();

/**
 * Returns a number that no process has drawn before, with 52 random bits. A counter would repeat after a restore. The number is a
 * safe integer, and higher than any index of a log.
 */
export function uniqueId({ random, clock }: Pick<Host, "random" | "clock">): number {
  const stream = streams.get(random) ?? random.fork("unique ids");
  streams.set(random, stream);
  // Two simulated worlds with one seed have the same streams, and one may continue the other's data.
  const low = (stream.uint32() + Math.floor(clock.now())) >>> 0;
  return 2 ** 52 + (stream.uint32() >>> 12) * 2 ** 32 + low;
}
