import { HashRing } from "@coterie/hashing";
import { simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { createMembership, OptionError, StoppedError, TimeoutError } from "../../src/index.ts";

const forgetAfterMs = 60_000;

/** Four nodes, each with a ring for a cache and a ring for a store. */
async function cluster() {
  const world = new World({
    seed: 1,
    nodes: 4,
    start(host, nodes) {
      const seeds = nodes.map(simulatedAddress);
      const members = createMembership(host, { seeds, preset: "local", settings: { forgetAfterMs } });
      const [cache, store] = [new HashRing(["stray"]), new HashRing()];
      const stop = members.follow(cache, {
        nodeOf: ({ metadata }) => ({ weight: Number(metadata.weight ?? 1) }),
      });
      members.follow(store, { includeFailed: true });
      return { members, cache, store, stop };
    },
  });
  for (const id of world.ids) await world.call(id, ({ members }) => members.ready({ members: 4 }));
  const on = (id: string, ring: "cache" | "store"): string =>
    `${world
      .node(id)
      ?.[ring].nodes()
      .map(({ id, weight }) => (weight === 1 ? id : `${id}*${weight}`))}`;
  return { world, on };
}

test("a ring follows joins, failures, returns and departures, before the listeners run", async (t) => {
  const { world, on } = await cluster();
  for (const id of world.ids) t.is(on(id, "cache"), "n1,n2,n3,n4");
  const seen: string[] = [];
  for (const event of ["failed", "joined", "left"] as const)
    world
      .node("n1")!
      .members.on(event, () => seen.push(`${event} ${on("n1", "cache")} ${on("n1", "store")}`));
  world.node("n2")!.stop();
  world.crash("n4");
  await world.until(() => seen.length === 1, 30_000);
  world.start("n4");
  await world.until(() => seen.length === 2, 30_000);
  await world.call("n3", ({ members }) => members.leave());
  await world.runFor(2_000);
  t.deepEqual(seen, [
    "failed n1,n2,n3 n1,n2,n3,n4",
    "joined n1,n2,n3,n4 n1,n2,n3,n4",
    "left n1,n2,n4 n1,n2,n4",
  ]);
  t.is(on("n2", "cache"), "n1,n2,n3,n4");
});

test("a restarted node places and counts a member that had failed before, until it is forgotten", async (t) => {
  const { world, on } = await cluster();
  world.crash("n4");
  await world.runFor(20_000);
  world.crash("n1");
  world.start("n1");
  await world.call("n1", ({ members }) => members.ready({ members: 4, includeFailed: true }));
  t.is(on("n1", "store"), "n1,n2,n3,n4");
  t.is(on("n1", "cache"), "n1,n2,n3");
  await t.throwsAsync(
    world.call("n1", ({ members }) => members.ready({ members: 4 })),
    { instanceOf: TimeoutError, message: /Only 3 of 4 members/ },
  );
  t.true(await world.until(() => on("n1", "store") === "n1,n2,n3", 3 * forgetAfterMs));
});

test("a member that left while this node took it for failed is removed", async (t) => {
  const { world, on } = await cluster();
  const heal = world.partition(["n1"], ["n2", "n3", "n4"]);
  t.true(await world.until(() => on("n1", "cache") === "n1", 40_000));
  await world.call("n4", ({ members }) => members.leave());
  heal();
  t.true(await world.until(() => world.node("n1")!.members.member("n4")?.state === "left", 30_000));
  t.is(on("n1", "store"), "n1,n2,n3");
});

test.serial("weights follow the metadata, and a member with an invalid weight is left out", async (t) => {
  const { emitWarning } = process;
  const warnings: string[] = [];
  process.emitWarning = (warning: unknown) => void warnings.push(String(warning));
  t.teardown(() => Object.assign(process, { emitWarning }));
  const { world, on } = await cluster();
  for (const [weight, expected] of [
    ["2", "n1,n2*2,n3,n4"],
    ["heavy", "n1,n3,n4"],
    ["1", "n1,n2,n3,n4"],
  ] as const) {
    await world.call("n2", ({ members }) => members.update({ weight }));
    await world.runFor(2_000);
    for (const id of world.ids) t.is(on(id, "cache"), expected);
  }
  t.regex(warnings.join(), /Placing the member "n2".*weight/);
});

test("ready and follow reject bad arguments, and end with the membership", async (t) => {
  const { world } = await cluster();
  const { members } = world.node("n1")!;
  for (const bad of [3, { members: 0 }, { members: "3" }])
    await t.throwsAsync(members.ready(bad as never), { instanceOf: OptionError });
  t.throws(() => members.follow(HashRing as never), { instanceOf: OptionError });
  t.throws(() => members.follow(new HashRing(), { nodeOf: 1 as never }), { instanceOf: OptionError });
  await t.throwsAsync(
    world.call("n1", () => Promise.all([members.ready({ members: 5 }), members[Symbol.asyncDispose]()])),
    { instanceOf: StoppedError },
  );
  t.throws(() => members.follow(new HashRing()), { instanceOf: StoppedError });
});
