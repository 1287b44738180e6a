import type { Disk } from "@coterie/ports";
import type { Protocol } from "../protocol.ts";

/** Protocols that store their groups in the same layout, but cannot read each other's data. */
export const protocolNames = ["raft", "paxos", "zab", "bft"] as const;

/**
 * Refuses to create a group if another protocol has already stored data for it. `placeOf` returns the folder of a protocol.
 * Throws `GroupStateError`.
 */
export async function refuseOtherProtocols(
  disk: Disk,
  { name, errors }: Pick<Protocol, "name" | "errors">,
  what: string,
  placeOf: (name: string) => string,
): Promise<void> {
  if ((await disk.list(placeOf(name))).length > 0) return;
  for (const other of protocolNames)
    if (other !== name && (await disk.list(placeOf(other))).length > 0)
      throw new errors.GroupStateError(
        `${what} on this node's disk was written by ${other}, and ${name} cannot read it. Open it with ${other}, or let your program copy its data to a group with another name.`,
      );
}
