import type { NodeId } from "@coterie/ports";
import type { Message } from "../../gen/commit.ts";
import { arbiterOf } from "../transaction-id.ts";

export function haveSameNodes(one: readonly NodeId[], other: readonly NodeId[]): boolean {
  return one.length === other.length && one.every((node) => other.includes(node));
}

/** Returns the sender's acceptors if they are not `own`. Majorities of two lists need not overlap. */
export function otherAcceptorsOf(
  { transaction, kind }: Message,
  own: readonly NodeId[],
): readonly NodeId[] | undefined {
  const value = kind?.value;
  if (typeof value !== "object" || !("members" in value) || arbiterOf(transaction) !== "acceptors")
    return undefined;
  return haveSameNodes(value.members, own) ? undefined : value.members;
}
