import type { NodeId } from "@coterie/ports";
import { originOf, type TransactionId } from "./transaction-id.ts";

/** Identifies a node's log. A node cannot tell whether it has had another before: a replaced folder looks like a first one. */
export interface LogAge {
  readonly node: NodeId;
  readonly log: string;
  /** When the log was created or found to be a copy, by the wall clock. 0 if its journal has no record of that. */
  readonly createdAt: number;
}

/** Whether this node has coordinated the transaction with another log. */
export function isFromLostLog({ node, log }: LogAge, id: TransactionId): boolean {
  const origin = originOf(id);
  return origin?.node === node && origin.log.split(".")[0] !== log;
}

/** Whether another node began the transaction before this log existed. A missing record then proves nothing. */
export function predatesLog({ node, createdAt }: LogAge, id: TransactionId): boolean {
  const origin = originOf(id);
  return origin !== undefined && origin.node !== node && origin.startedAt < createdAt;
}
