// The room that running work has beyond the limits. Without it, a job that adds a job would wait for its own end.
import { reserveOf } from "@coterie/state-machine/internal";
import type { Queue } from "../queue.ts";
import type { State } from "../state.ts";
import { bytesMaxOf, isForReplies } from "./quota.ts";

/** The part of the group's reserve that is divided among the queues. */
const dividedShare = 1 / 4;

/** Whether running work has sent this put. The field has no effect before the `upgrade` to version 9. */
export function usesReserve(command: object): boolean {
  return "usesReserve" in command && command.usesReserve === true;
}

/** Whether running work may add this much to a queue, as far as the queue's own limit goes. */
export function fitsQueueReserve(
  { followsQuota, reserveStart }: State,
  queue: Queue,
  bytes: number,
): boolean {
  // Workers make room in a full queue for replies by themselves.
  if (reserveStart === undefined || isForReplies(queue.name)) return false;
  const limit = bytesMaxOf({ followsQuota, bytesMax: reserveStart }, queue);
  return Math.max(queue.bytes, bytes) <= limit || queue.bytes + bytes <= 1.25 * limit;
}

/** Whether this much fits into the part of the group's reserve that all queues share. */
export function fitsSharedReserve({ reserveStart: start, usedBytes }: State, bytes: number): boolean {
  return start !== undefined && usedBytes + bytes <= start + (1 - dividedShare) * reserveOf(start);
}

/**
 * Whether this much fits into a queue's own part of the group's reserve. The first stages of a pipeline cannot take this part, so
 * the last stage always goes on. A queue whose consumers have nothing to do takes a put of any size.
 */
export function fitsOwnReserve({ reserveStart, queues }: State, queue: Queue, bytes: number): boolean {
  if (reserveStart === undefined) return false;
  if (queue.bytes === 0 && queue.consumers > 0) return true;
  return queue.bytes + bytes <= (dividedShare * reserveOf(reserveStart)) / queues.size;
}
