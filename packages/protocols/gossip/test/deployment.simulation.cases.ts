// What applications do in ordinary deployments: they stop under load, and pass async functions.
import { AnchorHash, HashRing, JumpHash } from "@coterie/hashing";
import { withHost } from "@coterie/host";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import {
  createBroadcast,
  createFlooding,
  createMembership,
  createReplicatedMap,
  createRumors,
  OptionError,
} from "../src/index.ts";

const codec = jsonCodec();
const keys = Array.from({ length: 50 }, (_, i) => `key ${i}`);
/** Fifty of these need several packets. */
const padding = "x".repeat(4_000);
const member = (host) => createMembership(host, { seeds: ["sim://n1"] });

async function started(nodes, start) {
  const world = new World({ seed: 1, nodes, start });
  await world.runFor(2_000);
  return world;
}

for (const [name, open] of Object.entries({
  rumors: (host, peers) => createRumors(host, { peers, codec, rumorsMax: 20 }),
  flooding: (host, neighbours) => createFlooding(host, { neighbours, codec }),
  broadcast: (host, neighbours) => createBroadcast(host, { neighbours, codec }),
}))
  test(`${name}: a node that closes sends its last messages, although one peer is down`, async (t) => {
    const world = await started(3, open);
    const heard = [];
    world.node("n2").receive(({ key }) => heard.push(key));
    world.crash("n3");
    await world.call("n1", (channel) => {
      for (const key of keys) channel.tell({ key, padding });
      return channel[Symbol.asyncDispose]();
    });
    await world.runFor(500);
    t.deepEqual(heard.toSorted(), keys.toSorted());
  });

test("a map that closes sends its last writes", async (t) => {
  const world = await started(2, (host, peers) => createReplicatedMap(host, { peers, codec }));
  await world.call("n1", async (map) => {
    await Promise.all(keys.map((key) => map.set(key, padding)));
    await map.delete(keys[0]);
    await map[Symbol.asyncDispose]();
  });
  await world.runFor(500);
  t.deepEqual(
    keys.filter((key) => world.node("n2").has(key)),
    keys.slice(1),
  );
});

test.serial("async functions answer queries, and their errors become warnings", async (t) => {
  const { emitWarning } = process;
  const warnings = [];
  process.emitWarning = (warning) => void warnings.push(String(warning));
  t.teardown(() => Object.assign(process, { emitWarning }));
  const world = await started(4, member);
  for (const id of ["n1", "n2"]) world.node(id).answer("load", async () => Uint8Array.of(7));
  world.node("n3").answer("load", () => Promise.reject(new Error("no load")));
  world.node("n4").answer("load", () => "seven");
  const answers = await world.call("n1", (members) => {
    t.throws(() => members.broadcast("flush", "text"), { instanceOf: OptionError, message: /Uint8Array/ });
    return Array.fromAsync(members.query("load"), ({ from, payload }) => `${from} ${payload[0]}`);
  });
  t.deepEqual(answers, ["n1 7", "n2 7"]);
  for (const text of [/no load/, /must be a Uint8Array/]) t.regex(warnings.join(), text);
});

test("follow warns of placements on which the members disagree", async (t) => {
  const warnings = [];
  const world = await started(1, (host) => member(withHost(host, { warn: (text) => warnings.push(text) })));
  world.node("n1").follow(new HashRing());
  t.is(warnings.length, 0);
  world.node("n1").follow(new JumpHash());
  world.node("n1").follow(new AnchorHash([], { capacity: 4 }));
  t.is(warnings.length, 2);
});
