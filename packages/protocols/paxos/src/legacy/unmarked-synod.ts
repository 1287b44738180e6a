// The record of a synod in 1.x has no seat.
import type { Seat, SynodRecord } from "../gen/synod.ts";

/** The mark of every folder that has a record of 1.x, and is no copy. */
export const originalMark = 1;

/** With `restoredAt` 0, every folder that was ever copied counts as a copy, because the record does not say when. */
export function originalSeat({ promised, chosen }: SynodRecord, acceptors: number): Seat {
  const charter = Array(acceptors).fill(originalMark).join();
  const isBound = (promised?.number ?? 0) > 0 || chosen !== undefined;
  return { mark: originalMark, restoredAt: 0, charter, isBound, isAdopted: false };
}
