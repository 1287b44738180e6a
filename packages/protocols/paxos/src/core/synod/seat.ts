import type { NodeId } from "@coterie/ports";
import type { Seat } from "../../gen/synod.ts";

/** A charter is the text of the acceptors' marks, in the order of their ids. */
export function charterOf(acceptors: readonly NodeId[], markOf: (id: NodeId) => number | undefined): string {
  const marks = acceptors.toSorted().map(markOf);
  return marks.includes(undefined) ? "" : marks.join();
}

/** Ends a charter under which an adopted folder holds an earlier proposal. Phase 1 must then ask every acceptor. */
export const asksAll = ",all";

export function lists(charter: string, acceptors: readonly NodeId[], id: NodeId, mark: number): boolean {
  return charter.split(",")[acceptors.toSorted().indexOf(id)] === String(mark);
}

/** What a host says about its folder. */
export interface Folder {
  readonly restoredAt: number;
  readonly isAdopted: boolean;
}

/** The seat of a folder without a record. `charter` comes from a founders' record, or is empty. */
export function firstSeat(mark: number, charter: string, { restoredAt }: Folder): Seat {
  return { mark, restoredAt, charter, isBound: false, isAdopted: false };
}

/** A copy may lack promises, so it gets a mark that no charter lists. Only an adopted or free one helps to found another. */
export function seatOfCopy({ charter }: Seat, mark: number, folder: Folder, isFree: boolean): Seat {
  const isBound = !isFree && !folder.isAdopted;
  return { ...folder, mark, charter: isBound ? charter : "", isBound };
}
