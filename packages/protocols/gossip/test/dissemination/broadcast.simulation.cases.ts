import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createBroadcast, ringNeighbours } from "../../src/index.ts";

/** Each message is the time at which it was told. `up` is the overlay's list of members. */
function cluster(nodes, options = {}) {
  const scene = { delays: [] };
  scene.world = new World({
    seed: 2,
    nodes,
    network: { delay: { minMs: 0.5, meanMs: 0.25 } },
    start(host) {
      let known = {};
      const neighbours = () => {
        if (known.up !== scene.up) known = { up: scene.up, list: ringNeighbours(scene.up, host.id) };
        return known.list;
      };
      const channel = createBroadcast(host, { neighbours, codec: jsonCodec(), ...options });
      channel.receive((at) => void scene.delays.push(scene.world.now - at));
      return channel;
    },
  });
  const { world } = scene;
  scene.up = world.ids;
  scene.sum = (name) => scene.up.reduce((sum, id) => sum + (world.node(id)?.metrics()[name] ?? 0), 0);
  scene.tell = (id, count = 1) =>
    world.call(id, (channel) => void Array.from({ length: count }, () => channel.tell(world.now)));
  /** The senders take turns, and each two messages leave together. Returns the longest delay, and the copies of a message. */
  scene.load = async (senders, count) => {
    const repeated = scene.sum("repeated_total");
    scene.delays = [];
    for (let i = 0; i < count; i++) {
      await scene.tell(senders[i % senders.length]);
      if (i % 2 === 1) await world.runFor(10);
    }
    await world.runFor(2_000);
    const copies = 1 + (scene.sum("repeated_total") - repeated) / scene.delays.length;
    return { heard: scene.delays.length / count, longestMs: Math.max(...scene.delays), copies };
  };
  return scene;
}

test("a broadcast of eight senders settles without repairs, also after a failure and a join", async (t) => {
  const scene = cluster(10);
  const { ids } = scene.world;
  for (const up of [ids.slice(0, 9), [...ids.slice(0, 8), ids[9]]]) {
    scene.up = up;
    await scene.load(ids.slice(0, 8), 130);
    const { heard, longestMs, copies } = await scene.load(ids.slice(0, 8), 32);
    t.deepEqual([heard, copies], [8, 1]);
    t.true(longestMs < 10, `${longestMs} ms`);
  }
});

test("senders of a single message share a tree", async (t) => {
  const scene = cluster(30);
  const { heard, copies } = await scene.load(scene.up, 30);
  t.is(heard, 29);
  t.true(copies < 1.5, `${copies} copies`);
});

/** A triangle in which n3 has to request each message of n1. */
async function split(options) {
  const scene = cluster(3, options);
  await scene.tell("n1");
  await scene.world.runFor(1_000);
  // n3 has its lazy link to n2, and loses its parent.
  scene.world.partition(["n1"], ["n3"]);
  scene.delays = [];
  return scene;
}

test("a burst beyond missingMax and rememberMax arrives once over a lazy link", async (t) => {
  const scene = await split({ missingMax: 10, rememberMax: 10 });
  await scene.tell("n1", 300);
  await scene.world.runFor(2_000);
  t.deepEqual([scene.delays.length, scene.sum("grafts_total"), scene.world.warnings], [600, 300, []]);
});

test("a burst beyond keepBytesMax is counted, with one warning", async (t) => {
  const scene = await split({ missingMax: 50, keepBytesMax: 10_000 });
  await scene.tell("n1", 300);
  await scene.world.runFor(20_000);
  t.true(scene.delays.length < 600);
  t.is(scene.delays.length + scene.sum("given_up_total"), 600);
  t.like(scene.world.warnings, [{ nodes: ["n3"], times: 1 }]);
});
