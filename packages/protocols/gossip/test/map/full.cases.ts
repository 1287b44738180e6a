// A full map, after its peers have garbage-collected tombstones.
import test from "ava";
import { exchange, hasSeen, type Node, node, shown, sweep, write } from "../support/map-nodes.ts";

function between(x: Node, y: Node, now: number): void {
  for (let tries = 0; tries < 60; tries++) if (exchange(x, y, now + tries * 10_000).length > 0) return;
}

const keys = ["a1", "a2", "a3", "a4", "a5", "a6"];

test("a full map does not claim to be complete, so no node drops values that it had no room for", (t) => {
  const rich = node("rich", { peers: ["full"] });
  const full = node("full", { peers: ["rich"], entriesMax: 3 });
  const gone = write(rich, "gone", "x");
  write(rich, "gone", null, 0);
  for (const key of keys) write(rich, key, "1");
  sweep(rich.replica, 1_500);
  sweep(rich.replica, 4_000);
  t.is(rich.replica.metrics().forgotten_total, 1);
  const all = shown(rich);
  for (let round = 1; round <= 6; round++) {
    between(full, rich, round * 1_000_000);
    between(rich, full, round * 1_000_000 + 500_000);
  }
  t.is(full.replica.live, 3);
  t.deepEqual(shown(rich), all, "nothing is lost where there was room");
  t.true(full.replica.metrics().full_total! > 0);
  t.false(hasSeen(full, gone), "it does not add the context of its peer");
  for (const key of keys) t.is(hasSeen(full, rich.replica.get(key)!), key in shown(full));
  const roomy = node("roomy", { peers: ["rich"] });
  between(roomy, rich, 8_000_000);
  t.true(hasSeen(roomy, gone));
});

test("a full map accepts new values and deletions of its keys, and has room again once tombstones expire", (t) => {
  const rich = node("rich", { peers: ["full"] });
  const full = node("full", { peers: ["rich"], entriesMax: 3 });
  for (const key of keys.slice(0, 3)) write(rich, key, "1");
  between(full, rich, 0);
  t.is(full.replica.live, 3);
  write(rich, "a1", "2");
  write(rich, "a2", null, 1_000_000);
  write(rich, "a4", "1");
  between(full, rich, 1_000_000);
  t.deepEqual(shown(full), { a1: "2", a3: "1" });
  for (const { replica } of [rich, full]) {
    sweep(replica, 3_000_000);
    sweep(replica, 6_000_000);
  }
  for (let round = 7; round < 12; round++) between(full, rich, round * 1_000_000);
  t.deepEqual(shown(full), { a1: "2", a3: "1", a4: "1" });
  t.deepEqual(shown(rich), shown(full));
});
