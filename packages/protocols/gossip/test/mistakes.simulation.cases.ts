import { HashRing } from "@coterie/hashing";
import { divertWarnings } from "@coterie/options";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import {
  createBroadcast,
  createFlooding,
  createMembership,
  createReplicatedMap,
  createRumors,
  keepOldest,
  leaseMajority,
  OptionError,
} from "../src/index.ts";

const codec = jsonCodec();
const promised = () => Promise.resolve([]);

/** Tests that use this are serial, because the listener gets all warnings of the process. */
function warningsOf(t) {
  const warnings = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  return warnings;
}

async function onHost(act) {
  const world = new World({ seed: 1, nodes: 1, start: (host) => ({ host }) });
  await world.runFor(1);
  return world.call("n1", async ({ host }) => act(host));
}

test("mistakes: ready names seeds that lead only to the node itself", async (t) => {
  const ready = (isOwn) =>
    onHost((host) => {
      host.transport.discover = async (seed) => (isOwn(seed) ? host.id : Promise.reject(new Error("down")));
      return createMembership(host, { seeds: ["tcp://web:7101", "tcp://other:7101"] }).ready();
    });
  await t.throwsAsync(
    ready(() => true),
    { message: /only to this node itself.*members: 1.*dns:/ },
  );
  await t.throwsAsync(
    ready((seed) => seed.includes("web")),
    { message: /one of the seeds is up/ },
  );
});

const view = { self: "a", reachable: ["a", "b"], unreachable: ["c", "d"] };

test("mistakes: a callback's wrong result gets an error with its name", async (t) => {
  const lists = [promised, () => [{ id: "n2" }], () => ["tcp://127.0.0.1:1"], () => {}, [{ id: "n2" }]];
  const encoders = [promised, JSON.stringify];
  for (const [name, use, wrong] of [
    ["holdsLease", (_, holds) => leaseMajority(holds)(view), [promised]],
    [
      "ages",
      (_, ages) => keepOldest(1, ages)(view),
      [promised, (id) => ({ a: 1 })[id], () => Number.NaN, () => {}],
    ],
    ["nodeOf", (host, nodeOf) => createMembership(host).follow(new HashRing(), { nodeOf }), []],
    ["peers", (host, peers) => createReplicatedMap(host, { peers, codec }), []],
    ["A key", async (host, key) => (await createReplicatedMap(host, { peers: [], codec })).set(key, 1), [1]],
    ["peers", (host, peers) => createRumors(host, { peers, codec }), []],
    ["neighbours", (host, neighbours) => createFlooding(host, { neighbours, codec }).tell(1), lists],
    ["neighbours", (host, neighbours) => createBroadcast(host, { neighbours, codec }).tell(1), lists],
    [
      "codec.encode",
      (host, encode) => createRumors(host, { peers: [], codec: { encode } }).tell(1),
      encoders,
    ],
    [
      "codec.encode",
      async (host, encode) => (await createReplicatedMap(host, { peers: [], codec: { encode } })).set("k", 1),
      encoders,
    ],
    [
      "codec.decode",
      async (host, decode) => {
        const map = await createReplicatedMap(host, { peers: [], codec: { ...codec, decode } });
        await map.set("k", 1);
        throw t.throws(() => map.get("k")).cause;
      },
      [promised],
    ],
  ])
    for (const callback of [async () => t.fail(), ...wrong])
      await t.throwsAsync(
        onHost((host) => use(host, callback)),
        { instanceOf: OptionError, message: new RegExp(`^${name} must`) },
      );
});

test("mistakes: results of another type that work are accepted", async (t) => {
  t.is(leaseMajority(() => "token")(view), "survive");
  t.is(keepOldest(1, (id) => `2020-${id}`)(view), "survive");
  await onHost((host) => createBroadcast(host, { neighbours: () => new Set(["n1"]), codec }).tell(1));
});

test("mistakes: an unknown option is refused", async (t) => {
  for (const use of [
    (host) => createMembership(host).ready({ timeout: 1 }),
    (host) => createMembership(host).leave({ timeout: 1 }),
    (host) => createMembership(host).query("q", undefined, { timeout: 1 }),
    async (host) => (await createReplicatedMap(host, { peers: [], codec })).set("k", 1, { timeout: 1 }),
    () => keepOldest(1, () => 1, { timeout: 1 }),
  ])
    await t.throwsAsync(onHost(use), { instanceOf: OptionError, message: /no option "timeout"/ });
});

test.serial("mistakes: a member is not placed if nodeOf returns no node", async (t) => {
  const warnings = warningsOf(t);
  await onHost((host) => {
    const members = createMembership(host);
    for (const nodeOf of [() => 2, promised]) {
      const ring = new HashRing();
      members.follow(ring, { nodeOf });
      t.is(ring.size, 0);
      t.regex(warnings.splice(0).join(), /nodeOf must return/);
    }
  });
});

test("mistakes: a simulated channel refuses an encode that would lose the message", async (t) => {
  for (const encode of [async (value, writer) => codec.encode(await value, writer), JSON.stringify])
    await t.throwsAsync(
      onHost((host) => host.transport.open("raw", { encode }).send("n1", 1)),
      { name: "InvalidOptionError" },
    );
});

test("mistakes: each factory checks its host, and close() frees its name", async (t) => {
  for (const [create, options] of [
    [createMembership, {}],
    [createRumors, { peers: [], codec }],
    [createReplicatedMap, { peers: [], codec }],
    [createFlooding, { neighbours: [], codec }],
    [createBroadcast, { neighbours: [], codec }],
  ]) {
    await t.throwsAsync(async () => create(promised(), options), { message: /await createHost/ });
    await onHost(async (host) => {
      const first = await create(host, options);
      await first.close();
      await first.close();
      await (await create(host, options)).close();
    });
  }
});
