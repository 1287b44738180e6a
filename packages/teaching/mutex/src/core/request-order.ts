import type { Request } from "../gen/mutex.ts";

/** Lamport's total order: the earlier request comes first; ties are decided by node id. */
export function comesBefore(one: Request, other: Request): boolean {
  return one.time !== other.time ? one.time < other.time : one.node < other.node;
}

export function isSame(one: Request | undefined, other: Request | undefined): boolean {
  return (
    one !== undefined && one.time === other?.time && one.node === other.node && one.process === other.process
  );
}

/** Whether `one` is the later of two requests from the same process. */
export function isLater(one: Request, other: Request): boolean {
  return one.process === other.process && one.time > other.time;
}
