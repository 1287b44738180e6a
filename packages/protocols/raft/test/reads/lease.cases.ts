import { Table } from "@coterie/consensus-suites";
import { Lease } from "@coterie/replication/test/internals";
import { collectionSizes } from "@coterie/simulation";
import test from "ava";
import { RaftCore } from "../../src/core/raft-core.ts";

test("a leader that gets no responses stores a bounded number of heartbeat rounds", (t) => {
  const lease = new Lease();
  for (let round = 1; round <= 10_000; round++) lease.sent(round, 10 * round);
  t.true(collectionSizes(lease)["Lease.#sent"]! <= 2_048);
  lease.confirmed(5);
  t.true(lease.confirmedAt <= 50);
  lease.confirmed(9_000);
  t.is(lease.confirmedAt, 90_000);
});

const ids = ["a", "b", "c"];
/** When a leader gets lease reads. Each term counts its rounds from 1, so later terms are shorter or longer than earlier ones. */
const reigns = [
  { reads: "never", ms: 6_000 },
  { reads: "from its election", ms: 500 },
  { reads: "at its end", ms: 1_500 },
];

/** Cuts the leader off, and tells the others that it has ended. Returns whether one of them leads during its lease. */
function depose(table, leader, hasLease) {
  const others = ids.filter((id) => id !== leader.id).map((id) => table.get(id));
  for (const { core } of others) core.suspect(leader.id, table.now);
  for (const end = table.now + 20_000; table.now < end;) {
    table.pass(50, ({ from, to }) => from !== leader.id && to !== leader.id);
    if (others.some(({ is }) => is.role === "leader")) return hasLease();
  }
  throw new Error("no member succeeds the leader");
}

test("no member is elected during a lease, however three leaders in a row have used theirs [slow]", (t) => {
  for (const plan of reigns.flatMap((a) => reigns.flatMap((b) => reigns.map((c) => [a, b, c])))) {
    const table = new Table({ make: (...parts) => new RaftCore(...parts) }, ids, { leasesOnDemand: true });
    const read = (id) => table.get(id).core.leaseIndex(table.now) !== undefined;
    const prepare = (reign) => reign?.reads === "from its election" && ids.map(read);
    prepare(plan[0]);
    table.pass(3_000);
    for (const [i, { reads, ms }] of plan.entries()) {
      const where = `leader ${i + 1} of: ${plan.map((reign) => reign.reads).join(", ")}`;
      table.pass(ms);
      const { leader } = table;
      if (reads !== "never") {
        read(leader.id);
        table.pass(300);
        t.true(read(leader.id), where);
      }
      prepare(plan[i + 1]);
      t.false(
        depose(table, leader, () => reads !== "never" && read(leader.id)),
        where,
      );
    }
  }
});
