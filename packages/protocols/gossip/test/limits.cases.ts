import { seededRandom } from "@coterie/host";
import test from "ava";
import { MissingItems } from "../src/core/dissemination/missing-items.ts";
import { MemberList } from "../src/core/membership/member-list.ts";
import { decodeMetadata, encodeMetadata } from "../src/core/membership/metadata.ts";
import { metadataBytesMax } from "../src/core/membership/precedence.ts";
import { State } from "../src/gen/membership.ts";

test("a member that fails during a round of probes makes no other member be skipped or probed twice", (t) => {
  const ids = [..."abcdef"];
  for (let probed = 1; probed < ids.length; probed++)
    for (const failed of ids) {
      const list = new MemberList(seededRandom(probed));
      for (const id of ids) list.add({ id, incarnation: 0, state: State.ALIVE }, 0);
      const round = Array.from({ length: probed }, () => list.next().record.id);
      list.replace(list.get(failed), { id: failed, incarnation: 0, state: State.DEAD }, 0);
      const others = round.filter((id) => id !== failed);
      while (others.length < ids.length - 1) others.push(list.next().record.id);
      t.deepEqual(
        others.sort(),
        ids.filter((id) => id !== failed),
      );
    }
});

test("equal metadata has equal bytes, up to the limit, and damaged metadata is empty", (t) => {
  const bytes = encodeMetadata({ zone: "a", role: "b" });
  t.deepEqual(encodeMetadata({ role: "b", zone: "a" }), bytes);
  t.deepEqual([decodeMetadata(bytes), decodeMetadata(bytes.subarray(0, -1))], [{ role: "b", zone: "a" }, {}]);
  const overhead = encodeMetadata({ a: "x".repeat(200) }).length - 200;
  t.is(encodeMetadata({ a: "x".repeat(metadataBytesMax - overhead) }).length, metadataBytesMax);
  for (const a of ["x".repeat(metadataBytesMax - overhead + 1), 1])
    t.throws(() => encodeMetadata({ a }), { message: /^metadata/ });
});

test("missing items are limited, and one that arrives or is given up makes room", (t) => {
  const missing = new MissingItems(10, 2);
  const announce = (id, peer = "p", now = 0) => missing.announced(id, { peer, hops: 1 }, now);
  t.deepEqual([announce("a"), announce("b"), announce("c"), announce("a", "q")], [true, true, false, true]);
  t.deepEqual([missing.arrived("b").length, announce("c", "r", 5)], [1, true]);
  const overdue = (now) => [...missing.overdue(now)].map(({ id, peer = "-" }) => id + peer).join();
  t.deepEqual([9, 10, 20, 30].map(overdue), ["", "ap", "cr,aq", "c-,a-"]);
  t.deepEqual([missing.size, missing.deadline], [0, Number.POSITIVE_INFINITY]);
});

test("a missing item is not requested again while it arrives, and later items get as long as it took", (t) => {
  const link = { receivedBytes: 0, deliveredBytes: 0 };
  const missing = new MissingItems(10, 2, () => link);
  const overdue = (now) => [...missing.overdue(now)].map(({ peer }) => peer).join();
  for (const peer of "pq") missing.announced("a", { peer, hops: 1 }, 0);
  t.is(overdue(10), "p");
  link.receivedBytes = 10_000;
  t.deepEqual([20, 30].map(overdue), ["", "q"]);
  missing.measure("a", "parent", 35);
  missing.arrived("a");
  missing.announced("b", { peer: "p", hops: 1 }, 100);
  t.deepEqual([160, 170].map(overdue), ["", "p"]);
});
