import { HashRing } from "@coterie/hashing";
import test from "ava";
import { burst, catchUp, members, networkOf, secondsUntil } from "./support/networks.ts";

for (const detector of ["swim", "phi"] as const)
  test(`${detector}: at round trips of 3 s, members join, and only one that crashes fails`, async (t) => {
    const { world, allSee, failed } = members({ nodes: 5, roundTripMs: 3_000 }, { detector });
    await world.runFor(120_000);
    t.deepEqual([allSee(5), failed], [true, []]);
    const answers = await world.call("n1", (membership) => {
      world.node("n2")!.answer("q", ({ payload }) => payload);
      return Array.fromAsync(membership.query("q", undefined, { answersMax: 1 }));
    });
    t.is(answers.length, 1);
    world.crash("n2");
    t.true((await secondsUntil(world, () => allSee(4))) < 150);
    t.deepEqual([...new Set(failed)], ["n2"]);
  });

test("a member whose links become slow does not fail, and detection is quick again afterwards", async (t) => {
  const { world, allSee, failed, suspected } = members({ nodes: 6 });
  const move = async (roundTripMs: number) => {
    for (const id of world.ids) world.network.remodel(["n2", id], networkOf({ roundTripMs }));
    await world.runFor(40_000);
    return suspected.splice(0).length;
  };
  await move(1);
  t.true((await move(2_000)) > 0);
  t.deepEqual([await move(2_000), await move(1), failed], [0, 0, []]);
  world.crash("n2");
  t.true((await secondsUntil(world, () => allSee(5))) < 15);
});

test("a failed member that one member removes has left for all, and can still return", async (t) => {
  const { world, allSee } = members({ nodes: 4 });
  const ring = new HashRing([]);
  await world.runFor(3_000);
  await world.call("n3", (membership) => membership.follow(ring, { includeFailed: true }));
  for (const id of ["n1", "n4", "absent"])
    t.throws(() => world.node("n1")!.remove(id), { code: "GOSSIP_OPTION" });
  world.crash("n4");
  await secondsUntil(world, () => allSee(3));
  t.is(ring.size, 4);
  await world.call("n1", (membership) => membership.remove("n4"));
  await world.runFor(2_000);
  t.deepEqual([world.node("n2")!.member("n4")!.state, ring.size], ["left", 3]);
  world.start("n4");
  await world.runFor(5_000);
  t.true(allSee(4));
});

test("a map catches up in few round trips, and on a thin link without repeating itself [slow]", async (t) => {
  for (const isPlain of [false, true]) {
    const far = await catchUp({ roundTripMs: 1_500, isPlain }, 1_000, 100);
    t.true(far.seconds < 30, JSON.stringify(far));
  }
  const thin = await catchUp({ nodes: 2, roundTripMs: 100, mbit: 0.25 }, 40, 60_000);
  t.true(thin.seconds < 150 && thin.copies < 1.6, JSON.stringify(thin));
});

test("bursts of events from several members are delivered or refused [slow]", async (t) => {
  t.like(await burst({}, "events", { senders: 2, count: 4_100 }), { accepted: 8_192, share: 1 });
});

test("on a thin link, a burst waits in the protocol rather than in the transport", async (t) => {
  const { share, queued } = await burst({ mbit: 0.5 }, "events", { count: 600, bytes: 500 });
  t.true(share === 1 && queued < 300_000, `${share} ${queued}`);
});

test("more rumors than are spread at once wait for their turn [slow]", async (t) => {
  const { accepted, share } = await burst({ nodes: 2 }, "rumors", { count: 17_000 });
  t.deepEqual([accepted, share], [16_384, 1]);
});

test("a burst that is larger than the outbox is delivered or refused [slow]", async (t) => {
  t.like(await burst({ nodes: 2, mbit: 100 }, "broadcast", { count: 20, bytes: 1e6 }), {
    accepted: 17,
    share: 1,
  });
});
