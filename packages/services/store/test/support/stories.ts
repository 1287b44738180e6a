import * as fc from "fast-check";
import type { Command } from "../../src/core/commands.ts";
import { allKeys } from "../../src/core/key-range.ts";
import type { State } from "../../src/core/state.ts";
import { comparison, lease, operations } from "./draws.ts";

const nested = fc
  .record({
    type: fc.constant("nested" as const),
    if: fc.array(comparison, { maxLength: 1 }),
    do: operations,
    else: operations,
  })
  .map((one) => [one]);
const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      type: fc.constant("transaction" as const),
      if: fc.array(comparison, { maxLength: 2 }),
      do: operations,
      else: fc.oneof(operations, nested),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ type: fc.constant("grant" as const), ttlMs: fc.integer({ min: 1, max: 60 }) }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom("renew" as const, "revoke" as const), lease }) },
  { weight: 1, arbitrary: fc.constant({ type: "tick" as const }) },
);
/** Commands, and how much time passes before each. */
export const story = fc.array(fc.tuple(command, fc.nat({ max: 20 })), { maxLength: 40 });

/** What can be read of it, now and in the past, and what watches would tell. */
export function everythingOf({ keyspace }: State) {
  const revisions = Array.from(
    { length: keyspace.revision - keyspace.compacted + 1 },
    (_, i) => keyspace.compacted + i,
  );
  return revisions.map((revision) => ({
    revision,
    keys: keyspace.page(allKeys, 1_000, revision).entries,
    changed: (keyspace.changesAfter(revision - 1)?.changes ?? []).map(({ key, version, previous }) => [
      key,
      version,
      // Watches report a deletion as no previous entry, and snapshots leave out compacted deletions.
      previous?.version ? previous.revision : undefined,
    ]),
  }));
}
