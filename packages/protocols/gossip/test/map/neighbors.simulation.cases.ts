import { type Host, type NodeId, seededRandom, withHost } from "@coterie/host";
import type { Send } from "@coterie/node-kit";
import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/gossip-map-members.suite.ts";
import { answerRequest } from "../../src/core/map/answer.ts";
import { SyncPartners, type SyncPartnersOptions } from "../../src/core/map/sync-partners.ts";
import { samplePeers } from "../../src/core/peers.ts";
import type { SyncRequest } from "../../src/gen/replica.ts";
import { createMembership } from "../../src/index.ts";
import { neighborsAmong, offerNeighbors } from "../../src/node/neighbor-offers.ts";
import { node, write } from "../support/map-nodes.ts";

const peers = Array.from({ length: 40 }, (_, i) => `n${i}`);
const near = ["n1", "n2", "n3"];

/** The peers of 64 syncs that succeed. */
function chosen(options: Partial<SyncPartnersOptions>, isAsked = true): (NodeId | undefined)[] {
  const usual = { id: "n0", peers, mode: "push-pull", neighbors: () => near } as const;
  const partners = new SyncPartners({ ...usual, random: seededRandom(1), ...options });
  return Array.from({ length: 64 }, () => {
    const peer = partners.next(new Set());
    partners.succeeded();
    if (isAsked) partners.asked();
    return peer;
  });
}

function drawn(): (NodeId | undefined)[] {
  const random = seededRandom(1);
  return Array.from({ length: 64 }, () => samplePeers(peers, 1, "n0", random)[0]);
}

test("a map takes its neighbors in turn, and draws the peer of every 32nd sync", (t) => {
  const all = chosen({});
  t.deepEqual([all[0], all[32]], drawn().slice(0, 2));
  t.deepEqual(all.slice(1, 7), [...near, ...near]);
});

test("a map that syncs far more often than its peers draws them", (t) => {
  t.deepEqual(chosen({}, false).slice(8), drawn().slice(1, 57));
});

test("a map draws all its peers without neighbors, and in the modes push and pull", (t) => {
  t.deepEqual(chosen({ neighbors: () => [] }), drawn());
  t.deepEqual(chosen({ mode: "push" }), drawn());
  t.deepEqual(chosen({ mode: "pull" }), drawn());
});

test("after a sync without an answer, or with a peer that lacks values, a map draws until a sync succeeds", (t) => {
  const a = node("a", { peers: ["far"], neighbors: () => ["near"], intervalMs: 100, answerTimeoutMs: 100 });
  const parts = { replica: node("b").replica, messageBytesMax: 1_000 };
  const replies = ["whole", "none", "none", "whole", "partial", "whole", "whole"];
  const asked = replies.map((reply, i) => {
    const now = 1_000 * (i + 1);
    a.core.drain();
    a.core.advance(now);
    const { to, message } = a.core.drain()[0] as Send<{ value: SyncRequest }>;
    const value = { ...answerRequest(message.value, parts, now), partial: reply === "partial" };
    if (reply !== "none") a.core.receive(to, { $case: "answer", value }, now);
    return to;
  });
  t.deepEqual(asked, ["far", "near", "far", "far", "near", "far", "near"]);
});

test("a node that was unable to store an entry says so for a while", (t) => {
  const [a, b] = [node("a", { peers: ["b"] }), node("b", { entriesMax: 0 })];
  b.replica.merge(write(a, "k", "1"), 0);
  a.core.advance(0);
  const [{ message }] = a.core.drain();
  const isPartial = (now: number): boolean => {
    b.core.receive("a", message, now);
    return b.core.drain()[0].message.value.partial === true;
  };
  t.deepEqual([3_000, 4_000].map(isPartial), [true, false]);
});

test("of several memberships, a map uses the one whose live members are its peers", (t) => {
  const host = { id: "a", random: seededRandom(1) } as Host;
  const { signal } = new AbortController();
  offerNeighbors(host, { neighbors: () => undefined, alive: () => ["b", "c"] }, signal);
  offerNeighbors(host, { neighbors: () => ["d"], alive: () => ["b", "d"] }, signal);
  offerNeighbors(host, { neighbors: () => ["c", "flapping"], alive: () => ["b", "c"] }, signal);
  t.deepEqual(neighborsAmong(host, ["c", "a", "b", "c"]), ["c"]);
  t.deepEqual(neighborsAmong(host, ["b", "d"]), ["d"]);
  for (const others of [["b", "b"], ["b", "e"], ["b", "c", "d"], []])
    t.deepEqual(neighborsAmong(host, others), []);
});

test("a membership offers its neighbors to wrappers of its host, until it closes", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 20,
    start: (host) => createMembership(host, { seeds: ["sim://n1"] }),
  });
  await world.until(() => world.node("n2")?.alive().length === 20, 10_000);
  const host = withHost(world.host("n2")!, {});
  t.true(neighborsAmong(host, world.ids).length > 0);
  await world.call("n2", (members) => members.close());
  t.deepEqual(neighborsAmong(host, world.ids), []);
});

for (const story of ["idle", "cut off"])
  test(`maps on a membership of 20: ${story} [slow]`, async (t) => {
    const settings = { ...suite.settings, story: [story] };
    const report = await simulate({ ...suite, nodes: 20, settings, seed: 1 });
    t.true(report.ok, report.story);
  });
