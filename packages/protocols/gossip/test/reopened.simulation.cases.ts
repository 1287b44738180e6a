// A part is closed and opened again on the same host, while its peer keeps running.
import { withHost } from "@coterie/host";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createFlooding, createMembership, createReplicatedMap } from "../src/index.ts";

const codec = jsonCodec();

async function twoNodes(open) {
  const start = async (host, ids) => {
    const peers = ids.filter((id) => id !== host.id);
    const node = { part: await open(host, peers) };
    const reopen = async () => {
      await node.part[Symbol.asyncDispose]?.();
      node.part[Symbol.dispose]?.();
      node.part = await open(host, peers);
    };
    return Object.assign(node, { reopen });
  };
  const world = new World({ seed: 1, nodes: 2, start });
  await world.runFor(2_000);
  return world;
}

test("opened again: a channel's messages are not dropped as duplicates, even if no time has passed", async (t) => {
  const world = await twoNodes((host, neighbours) => createFlooding(host, { neighbours, codec }));
  const heard = [];
  world.node("n1").part.receive((text) => heard.push(text));
  await world.call("n2", async (node) => {
    for (const text of ["a", "b"]) {
      await node.reopen();
      node.part.tell(text);
      for (let turn = 0; turn < 5; turn++) await undefined;
    }
  });
  await world.runFor(1_000);
  t.deepEqual(heard.toSorted(), ["a", "b"]);
});

test("opened again: a member's events are not dropped after a burst of events", async (t) => {
  const world = await twoNodes((host) => createMembership(host, { seeds: ["sim://n1"] }));
  const heard = [];
  world.node("n1").part.on("event", ({ name }) => heard.push(name));
  // The member uses more numbers than milliseconds pass. Its full queue drops the events with the lowest numbers.
  await world.call("n2", async (node) => {
    await node.reopen();
    for (let i = 0; i < 5_500; i++) node.part.broadcast("before");
  });
  await world.runFor(500);
  await world.call("n2", async (node) => {
    await node.reopen();
    node.part.broadcast("after");
  });
  await world.runFor(5_000);
  t.deepEqual([...new Set(heard)], ["before", "after"]);
});

test("opened again: a map does not take a deleted key back from a peer that was away", async (t) => {
  const options = { codec, intervalMs: 200, certificateMs: 1_000, dormantMs: 1_000 };
  const world = await twoNodes((host, peers) => createReplicatedMap(host, { ...options, peers }));
  await world.call("n1", ({ part }) => Promise.all([..."abcdefgh"].map((key) => part.set(key, "old"))));
  await world.runFor(2_000);
  const heal = world.partition(["n1"], ["n2"]);
  await world.call("n1", (node) => node.reopen().then(() => node.part.delete("a")));
  await world.runFor(10_000);
  t.is(world.node("n1").part.version("a"), undefined, "the tombstone is gone");
  const changes = [];
  world.node("n1").part.watch((change) => changes.push(change));
  heal();
  await world.runFor(3_000);
  t.deepEqual(changes, []);
  for (const id of world.ids)
    t.deepEqual([world.node(id).part.has("a"), world.node(id).part.size], [false, 7]);
});

test("opened again: maps without a disk agree on two writes with the same timestamp", async (t) => {
  const world = await twoNodes((host, peers) => {
    const clock = { now: () => host.clock.now(), wall: () => 1e12, wake: host.clock.wake.bind(host.clock) };
    return createReplicatedMap(withHost(host, { clock }), { codec, peers, intervalMs: 200, durable: false });
  });
  for (const value of ["first", "second"]) {
    await world.call("n1", (node) => node.reopen().then(() => node.part.set("k", value)));
    await world.runFor(2_000);
  }
  t.is(world.node("n1").part.get("k"), world.node("n2").part.get("k"));
});
