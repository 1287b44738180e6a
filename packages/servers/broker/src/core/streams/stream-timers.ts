import type { Queue } from "../model.ts";

/** The log time at which retention removes the first message. A stream that is too large still keeps its last message. */
export function removalTime(queue: Queue): number {
  const { bytesMax, ageMsMax } = queue.settings;
  if (queue.bytes > bytesMax && queue.size > 1) return 0;
  if (queue.size === 0 || ageMsMax === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY;
  // Rounds up to whole seconds, so that an idle broker does not write a log entry for each message.
  return Math.ceil((queue.first!.appended!.time + ageMsMax) / 1_000) * 1_000;
}

/** The log time at which `maintainStream` has work to do. */
export function streamDueAt(queue: Queue): number {
  let at = Math.max(removalTime(queue), queue.usedAt + 1);
  for (const { cursor } of queue.readyConsumers.toArray())
    if (cursor!.resumesAt > 0) at = Math.min(at, cursor!.resumesAt);
  return at;
}
