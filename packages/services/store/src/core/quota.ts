import { reserveOf } from "@coterie/state-machine/internal";
import type { Operation, Refusal } from "./commands.ts";
import type { Bytes } from "./key-range.ts";
import type { Keyspace } from "./keyspace/keyspace.ts";
import { sizeOf } from "./keyspace/versions.ts";
import { type Steps, workOf } from "./steps.ts";

interface Limited {
  readonly keyspace: Keyspace;
  readonly bytesMax: number;
  readonly reserveStart: number | undefined;
}

/** Returns a refusal if the operations would make the store larger than its limit and this share of its reserve. */
export function* lackOfRoom(
  { keyspace, bytesMax, reserveStart }: Limited,
  operations: readonly Operation[],
  reserveShare = 0,
): Steps<Refusal | undefined> {
  const usesReserve = reserveShare > 0 && reserveStart !== undefined;
  const limit = usesReserve ? reserveStart + reserveShare * reserveOf(reserveStart) : bytesMax;
  // Transactions that do not make the store larger are allowed even if the store is full.
  let missing = Math.min(0, keyspace.bytes - limit);
  for (const operation of operations) if (operation.type === "put") missing += sizeOf(operation);
  if (missing <= 0) return undefined;
  const freed = new Set<Bytes>();
  for (const operation of operations) {
    const before = operation.type === "put" ? keyspace.get(operation.key) : undefined;
    if (before) {
      missing -= sizeOf(before);
      freed.add(before.key);
    }
    if (keyspace.step.ends(before ? workOf(before) : 1)) yield;
  }
  // What a transaction deletes counts only with the reserve, because logs must replay as they were applied.
  for (const operation of usesReserve ? operations : [])
    for (const found of operation.type === "delete" ? keyspace.in(operation.keys) : []) {
      if (missing <= 0) return undefined;
      if (!freed.has(found.key)) missing -= sizeOf(found);
      freed.add(found.key);
      if (keyspace.step.ends(workOf(found))) yield;
    }
  return missing > 0 ? { refused: "full", limit: bytesMax } : undefined;
}
