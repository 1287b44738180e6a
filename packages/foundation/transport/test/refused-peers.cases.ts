import test from "ava";
import { RefusedPeers } from "../src/refused-peers.ts";

test("a refusal is reported once, and again after a new reason or after the refusing end has admitted the peer", (t) => {
  let reports = 0;
  const peers = new RefusedPeers(() => reports++);
  const isReported = (peer, by, reason) => {
    const before = reports;
    peers.refuse({ peer, address: "", by, reason });
    return reports > before;
  };
  t.true(isReported("a", "here", "key"));
  t.false(isReported("a", "here", "key") || isReported("a", "there", "cluster"));
  t.true(isReported("a", "here", "cluster"));
  peers.admit("a", "there");
  t.false(isReported("a", "here", "cluster"));
  peers.admit("a", "here");
  t.true(isReported("a", "here", "cluster"));

  for (let i = 2; i < 10_000; i++) isReported(`n${i}`, "here", "key");
  t.deepEqual([isReported("last", "here", "key"), isReported("more", "here", "key")], [true, false]);
  t.true(isReported("a", "here", "key"), "known peers are reported also when the list is full");
});

test("the refusal of a peer of 1.x hides no other refusal, and ends when either end admits the peer", (t) => {
  const reasons = [];
  const peers = new RefusedPeers(({ reason }) => reasons.push(reason));
  const outdated = { peer: "a", address: "", by: "here", reason: "1.x", isOutdated: true };
  for (let i = 0; i < 2; i++) {
    peers.refuse(outdated);
    peers.refuse({ peer: "a", address: "", by: "there", reason: "cluster" });
  }
  t.deepEqual(reasons, ["1.x", "cluster"]);
  peers.admit("a", "there");
  peers.refuse(outdated);
  t.is(reasons.length, 3);
});
