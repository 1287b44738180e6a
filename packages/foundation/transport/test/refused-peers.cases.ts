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
