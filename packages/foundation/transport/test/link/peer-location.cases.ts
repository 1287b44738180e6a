import test from "ava";
import { PeerLocation } from "../../src/link/peer-location.ts";

test("an address given to connect is used, whatever was known before", (t) => {
  const peer = new PeerLocation();
  peer.suggest("log");
  t.is(peer.address, "log");
  peer.announce("own");
  t.is(peer.address, "own");
  peer.suggest("log again");
  t.is(peer.address, "own");
  peer.configure("told");
  t.is(peer.address, "told");
  peer.announce("own");
  t.is(peer.address, "told", "it says what it always said");
});

test("a peer that has moved is followed", (t) => {
  const peer = new PeerLocation();
  peer.configure("told");
  peer.announce("inner");
  t.is(peer.address, "told", "it may not know how others reach it");
  peer.announce("moved");
  t.is(peer.address, "moved");
  peer.configure("told again");
  t.is(peer.address, "told again");
});

test("if no link can be made, all known addresses are tried in turn", (t) => {
  const peer = new PeerLocation();
  peer.configure("a");
  peer.failed("a");
  t.is(peer.address, "a", "nothing else is known");
  peer.announce("b");
  peer.suggest("c");
  const tried = Array.from({ length: 4 }, () => {
    const { address } = peer;
    peer.failed(address);
    peer.failed(address);
    return address;
  });
  t.deepEqual(tried, ["a", "b", "c", "a"]);
});

test("a new address is tried again after an old one that was both announced and stored", (t) => {
  const peer = new PeerLocation();
  peer.announce("old");
  peer.suggest("old");
  peer.configure("new");
  peer.failed("new");
  peer.failed("old");
  t.is(peer.address, "new");
});
