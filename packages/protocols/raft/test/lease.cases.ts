import { collectionSizes } from "@coterie/simulation";
import test from "ava";
import { Lease } from "../src/core/read-lease.ts";

test("a leader that gets no responses stores a bounded number of heartbeat rounds", (t) => {
  const lease = new Lease();
  for (let round = 1; round <= 10_000; round++) lease.sent(round, 10 * round);
  t.true(collectionSizes(lease)["Lease.#sent"]! <= 2_048);
  lease.confirmed(5);
  t.true(lease.confirmedAt <= 50);
  lease.confirmed(9_000);
  t.is(lease.confirmedAt, 90_000);
});
