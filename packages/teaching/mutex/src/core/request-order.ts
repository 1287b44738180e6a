import type { Request } from "../gen/mutex.ts";
import { compareEpochs } from "./epochs.ts";

/** Lamport's total order: the earlier request comes first; ties are decided by node id. */
export function comesBefore(one: Request, other: Request): boolean {
  return one.time !== other.time ? one.time < other.time : one.node < other.node;
}

export function isSame(one: Request | undefined, other: Request | undefined): boolean {
  return (
    one !== undefined && one.time === other?.time && one.node === other.node && one.epoch === other.epoch
  );
}

/** Whether `one` is the later of two requests from the same node. */
export function isLater(one: Request, other: Request): boolean {
  return one.epoch !== other.epoch ? compareEpochs(one.epoch, other.epoch) > 0 : one.time > other.time;
}
