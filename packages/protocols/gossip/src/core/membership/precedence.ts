import { compareBytes, isNodeId } from "@coterie/ports";
import { type MemberRecord, State } from "../../gen/membership.ts";

/**
 * Total order of the records of one member. The later incarnation wins; within one incarnation alive < suspect < dead < left
 * (SWIM §4.2; only a new incarnation undoes a departure). Only the member itself changes the rest of its record, so records
 * with equal incarnation and state are equal, unless two nodes use the same id. In that case address and metadata decide, in
 * the same way on every node.
 *
 * Taking the greater record is commutative, associative and idempotent. So members that received the same gossip hold the same
 * records, in whatever order and however often they received it.
 */
export function compareRecords(a: MemberRecord, b: MemberRecord): number {
  return (
    a.incarnation - b.incarnation ||
    a.state - b.state ||
    compareText(a.address, b.address) ||
    compareBytes(a.metadata, b.metadata)
  );
}

function compareText(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

/** Whether a received record is well-formed. */
export function isRecord({ id, address, incarnation, state, metadata, accuser }: MemberRecord): boolean {
  return (
    isNodeId(id) &&
    addressPattern.test(address) &&
    incarnation >= 0 &&
    state >= State.ALIVE &&
    state <= State.LEFT &&
    metadata.length <= metadataBytesMax &&
    (accuser === "" || isNodeId(accuser))
  );
}

const addressPattern = /^[\x21-\x7e]{1,256}$/;

/** Maximum size of a member's encoded metadata. */
export const metadataBytesMax = 512;
