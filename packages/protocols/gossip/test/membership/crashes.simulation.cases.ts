import test from "ava";
import { hinted } from "../support/crashes.ts";

const noGrace = () => ({ crashGraceMs: 0 });

for (const nodes of [2, 4])
  test(`crashGraceMs: a short restart among ${nodes} members is reported only after the grace`, async (t) => {
    for (const [options, downMs, reports] of [
      [{}, 2_800, 0],
      [{ crashGraceMs: 0 }, 700, nodes - 1],
      [{ crashGraceMs: 2_000 }, 1_900, 0],
      [{ crashGraceMs: 2_000 }, 2_800, nodes - 1],
    ] as const) {
      const { world, failed, restart } = await hinted(nodes, () => options);
      await restart("n2", downMs);
      t.is(failed.length, reports);
      t.is(world.node("n1")!.alive().length, nodes);
    }
  });

test("crashGraceMs: quick restarts are no flaps, and slow ones are", async (t) => {
  const { world, failed, restart } = await hinted(3, () => ({ crashGraceMs: 0, settings: { flapsMax: 1 } }));
  for (const [downMs, state] of [
    [1_000, "alive"],
    [10_000, "failed"],
  ] as const) {
    for (let i = 0; i < 2; i++) await restart("n2", downMs);
    t.is(failed.splice(0).length, 4);
    t.is(world.node("n1")!.member("n2")!.state, state);
  }
});

test("crashGraceMs: a paused member that refuses only one other does not fail", async (t) => {
  const { world, failed } = await hinted(3, noGrace);
  world.pause("n2");
  world.hint("n1", "n2");
  await world.runFor(2_000);
  t.deepEqual(failed, []);
  world.hint("n3", "n2");
  await world.runFor(700);
  t.true(failed.includes("n2"));
});

test("crashGraceMs: a member that one helper reaches does not fail", async (t) => {
  const { world, failed } = await hinted(4, noGrace);
  for (const id of ["n1", "n3"]) {
    world.cut([
      [id, "n2"],
      ["n2", id],
    ]);
    world.hint(id, "n2");
  }
  await world.runFor(2_000);
  t.deepEqual(failed, []);
});

test("crashGraceMs: another member's verdict ends the grace, but needs the option", async (t) => {
  const { world } = await hinted(4, (id) => (id === "n4" ? {} : { crashGraceMs: id === "n3" ? 60_000 : 0 }));
  world.crash("n2", "process");
  await world.runFor(2_000);
  t.not(world.node("n1")!.member("n2")!.state, "failed", "no helper has confirmed the refusal");
  const five = await hinted(5, (id) => (id === "n4" ? {} : { crashGraceMs: id === "n3" ? 60_000 : 0 }));
  five.world.crash("n2", "process");
  await five.world.runFor(2_000);
  t.deepEqual(
    ["n1", "n3", "n4"].map((id) => five.world.node(id)!.member("n2")!.state),
    ["failed", "failed", "suspect"],
  );
});

test("crashGraceMs: the slow replies of a busy process do not delay the report of its crash", async (t) => {
  const { world, failed } = await hinted(2, noGrace);
  for (let i = 0; i < 5; i++) {
    world.pause("n2");
    await world.runFor(900);
    world.resume("n2");
    await world.runFor(0.01);
  }
  world.pause("n2");
  await world.runFor(50);
  world.crash("n2", "process");
  await world.runFor(700);
  t.deepEqual(failed, ["n2"]);
});

test("crashGraceMs: a long round trip is not awaited once all helpers are refused", async (t) => {
  const { world, failed } = await hinted(3, noGrace);
  const { transport } = world.host("n1")!;
  const link = transport.link!.bind(transport);
  transport.link = (id) => ({ ...link(id)!, roundTripMs: 500 });
  world.crash("n2", "process");
  await world.runFor(700);
  t.deepEqual(failed, ["n2", "n2"]);
});
