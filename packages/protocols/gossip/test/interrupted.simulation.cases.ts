import { interruptCall, jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { settings } from "../simulation/gossip.suite.ts";
import { createMembership, createReplicatedMap } from "../src/index.ts";

const openMap = async () => {
  const codec = jsonCodec();
  const world = new World({
    seed: 1,
    nodes: 3,
    start: (host, peers) => createReplicatedMap(host, { peers, codec, intervalMs: 200, entriesMax: 1 }),
  });
  await world.run(10);
  return world;
};

const openMembership = async () => {
  const start = (host) => createMembership(host, { seeds: ["sim://n1"], settings });
  const world = new World({ seed: 1, nodes: 3, start });
  const isComplete = () => world.ids.every((id) => world.node(id)?.alive().length === 3);
  if (!(await world.until(isComplete, 20_000))) throw new Error("the members did not find each other");
  for (const id of world.ids) world.node(id).answer("load", () => Uint8Array.of(1));
  return world;
};

const waitingWrites = (map) => map.metrics().waiting;

const checks = {
  "an interrupted write to the map": {
    open: openMap,
    left: waitingWrites,
    call: (map, wait) => map.set("k", "1", wait),
  },
  "an interrupted deletion from the map": {
    open: openMap,
    left: waitingWrites,
    prepare: (map) => map.set("k", "1"),
    call: (map, wait) => map.delete("k", wait),
  },
  "an interrupted query": {
    open: openMembership,
    left: (members) => members.metrics().queries,
    call: async (members, wait) => {
      let answers = 0;
      for await (const _ of members.query("load", undefined, { ...wait, answersMax: 3 })) answers++;
      if (answers < 3) throw new Error(`${answers} answers`);
    },
  },
};

for (const [name, { open, ...check }] of Object.entries(checks))
  test(`${name} leaves nothing behind`, async (t) => {
    const failed = await interruptCall(await open(), { at: "n1", ...check });
    t.true(failed > 0, `${failed}`);
  });

test("a member stays if leave is aborted before it begins, and stops if it is aborted later", async (t) => {
  const world = await openMembership();
  const endings = [];
  const leave = (signal) =>
    world.on("n2", (members) => {
      members.leave({ signal }).catch((error) => endings.push(error.message));
    });
  leave(AbortSignal.abort(new Error("too early")));
  await world.runFor(2_000);
  t.deepEqual(endings, ["too early"]);
  t.is(world.node("n1").member("n2").state, "alive");
  t.is(world.node("n2").alive().length, 3);
  const controller = new AbortController();
  leave(controller.signal);
  world.on("n2", () => controller.abort(new Error("too late")));
  await world.runFor(2_000);
  t.deepEqual(endings, ["too early", "too late"]);
  t.throws(() => world.node("n2").broadcast("after"), { code: "GOSSIP_STOPPED" });
});
