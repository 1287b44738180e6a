import { INSERT_LEFT, INSERT_RIGHT, type Kind, REMOVE_BACKWARD, REMOVE_FORWARD } from "../log.ts";

/** A decoded run of operations. Only one object is used for all of them, so that small updates cause no allocation. */
export interface Operation {
  replica: number;
  seq: number;
  size: number;
  kind: Kind;
  refReplica: number;
  refSeq: number;
  /** The position of an insertion's content among the staged entries. */
  content: number;
  dropped: boolean;
  /** Whether the elements are invisible, because their content was erased or is always hidden. */
  hidden: boolean;
}

export function isInsertion(operation: Operation): boolean {
  return operation.kind <= INSERT_LEFT;
}

/** The lowest sequence number that an operation refers to. */
export function lowestRef(operation: Operation): number {
  return operation.kind === REMOVE_BACKWARD ? operation.refSeq - operation.size + 1 : operation.refSeq;
}

/** The highest sequence number that an operation refers to. */
export function highestRef(operation: Operation): number {
  return operation.kind === REMOVE_FORWARD ? operation.refSeq + operation.size - 1 : operation.refSeq;
}

/** Removes the first `count` operations. The rest of a run of insertions becomes a child of the last removed element. */
export function skipFirst(operation: Operation, count: number): void {
  if (isInsertion(operation)) {
    operation.kind = INSERT_RIGHT;
    operation.refReplica = operation.replica;
    operation.refSeq = operation.seq + count - 1;
    operation.content += count;
  } else operation.refSeq += operation.kind === REMOVE_BACKWARD ? -count : count;
  operation.seq += count;
  operation.size -= count;
}
