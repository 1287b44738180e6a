import { World } from "@coterie/simulation";
import test from "ava";
import { commitInvariants } from "../../simulation/invariants.ts";
import { type Member, startMember, storeAt } from "../../simulation/member.ts";
import type { Outcome } from "../../src/index.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";
import { others, type Point, points } from "../support/crash-points.ts";

const restarts = Object.entries({ now: 1, late: 3_000, never: Number.POSITIVE_INFINITY });
/** Every sixth point is tried, with one kind of restart in turn; `EVERY_PLACE=1` tries all points with all kinds. */
const restartsAt = (index: number) =>
  process.env.EVERY_PLACE ? restarts : index % 6 === 0 ? [restarts[(index / 3) % restarts.length]!] : [];

/** Every second of these steps; `EVERY_PLACE=1` tries all. */
const some = <Step>(steps: readonly Step[]): readonly Step[] =>
  steps.filter((_, index) => process.env.EVERY_PLACE || index % 2 === 0);

async function crashAt(point: Point, afterMs: number) {
  const { node, at, nth = 1, after = 0, again, scene, before } = point;
  const sites = scene === "alone" ? ["n1"] : ["n2", "n3"];
  const wrong: string[] = [];
  const [{ check }] = commitInvariants() as [ReturnType<typeof commitInvariants>[number]];
  const world = new World<Member>({
    seed: point.name,
    nodes: 3,
    network: { duplicate: scene === "repeated" ? 1 : 0 },
    start: (host) =>
      startMember(host, {
        refuses: scene === "refusal" && host.id === "n3",
        slowMs: scene === "slow" && host.id === "n3" ? 1_000 : 0,
        termination: scene === "three-phase" ? "quorum" : "coordinator",
      }),
    observe(member, id) {
      const found = check(member, id);
      if (found !== undefined) wrong.push(found);
    },
  });
  await world.runFor(100);
  let crashed = 0;
  const crash = (then?: () => void, id = node): void => {
    crashed++;
    world.crash(id, "power");
    if (afterMs < Number.POSITIVE_INFINITY)
      world.at(world.now + afterMs, () => {
        world.start(id);
        then?.();
      });
  };
  if (before !== undefined)
    world.points.trap(before[0], before[1], before[2], () => crash(undefined, before[0]));
  if (scene === "unheard")
    world.points.trap("n1", "commit:send-prepare", 1, () => {
      const heal = world.cut([["n1", "n2"]]);
      // After the last request, and before the caller's time limit.
      world.at(world.now + 1_950, heal);
    });
  world.points.trap(node, at, nth, () => {
    const once = (): void =>
      crash(() => {
        if (again !== undefined) world.points.trap(node, again, 1, () => crash());
      });
    if (after > 0) world.at(world.now + after, once);
    else once();
  });
  let outcome: Outcome<unknown> | undefined;
  world.on("n1", ({ coordinator }) => {
    void coordinator
      .transaction(
        async (tx) => {
          for (const site of sites) {
            if (scene === "reading") await tx.on(storeAt(site)).get("x");
            else await tx.on(storeAt(site)).put("x", 1);
          }
        },
        { timeoutMs: 2_000 },
      )
      .then((ending) => (outcome = ending));
  });
  await world.runFor(10_000);
  const states = sites.map((id) => {
    const member = world.node(id);
    if (member === undefined) return "down";
    if (member.coordinator.inDoubt().length > 0) return "in doubt";
    return member.store.peek("x") === 1 ? "committed" : "nothing";
  });
  return { crashed, states, reported: outcome?.status, wrong, failures: world.failures };
}

// Serial, since parallel worlds would only compete for the processor.
for (const [index, point] of points.entries()) {
  if (restartsAt(index).length === 0) continue;
  test.serial(`crash: ${point.name}`, async (t) => {
    for (const [restart, afterMs] of restartsAt(index)) {
      const { crashed, states, reported, wrong, failures } = await crashAt(point, afterMs);
      t.log(`restart ${restart.padEnd(5)} ${states.join(" / ").padEnd(23)} caller: ${reported ?? "gone"}`);
      const again = point.again !== undefined && restart !== "never";
      // After an immediate restart, the other nodes may not need to take the steps in question.
      const spared = point.before !== undefined && restart === "now";
      if (!spared)
        t.is(crashed, 1 + Number(again) + Number(point.before !== undefined), "crash point not reached");
      t.deepEqual(wrong, []);
      t.deepEqual(failures, []);
      // All running nodes that know the outcome must agree.
      const sure = new Set(states.filter((state) => state !== "down" && state !== "in doubt"));
      t.true(sure.size <= 1);
      if (restart !== "never") t.false(states.includes("in doubt") || states.includes("down"));
      if (reported === "committed" && point.scene !== "reading") t.false(sure.has("nothing"));
      if (reported === "aborted") t.false(sure.has("committed"));
    }
  });
}

test("every crash point in the literature is tested or explained", (t) => {
  const counts = { C: 24, P: 23, T: 10, Q: 7, E: 15 };
  const tried = new Set(points.map(({ name }) => name.split(" ")[0]!));
  for (const [letter, count] of Object.entries(counts))
    for (let number = 1; number <= count; number++) {
      const name = `${letter}${number}`;
      t.not(tried.has(name), name in others, name);
      if (name in others) t.log(`${name}: ${others[name]}`);
    }
});

test("C15 a crash at any moment of log compaction loses no decision", async (t) => {
  for (let afterMs = 0; afterMs < 12; afterMs += 1.5) {
    const acknowledged = new Set<string>();
    const world = new World<CoordinatorLog>({
      seed: afterMs,
      nodes: 1,
      start: (host) => CoordinatorLog.open(host, 10, 4),
    });
    await world.runFor(100);
    world.on("n1", (decisions) => {
      const decide = async (): Promise<void> => {
        for (let i = 0; ; i++) {
          const transaction = `n1:log:1:${i}`;
          await decisions.append([
            { kind: { $case: "commit", value: { transaction, participants: [], key: "", superior: "" } } },
            { kind: { $case: "ended", value: `n1:log:1:${i - 2}` } },
          ]);
          acknowledged.add(transaction);
        }
      };
      decide().catch(() => {});
    });
    await world.runFor(afterMs);
    world.crash("n1", "power");
    world.start("n1");
    await world.runFor(100);
    t.deepEqual(world.failures, []);
    const latest = [...acknowledged].at(-1);
    if (latest !== undefined) t.true(world.node("n1")!.commits.has(latest), `${afterMs}`);
  }
});

test("C22 a timeout at any moment around the last vote leads to the same outcome everywhere [slow]", async (t) => {
  const seen = new Set<string>();
  for (let timeoutMs = 1; timeoutMs < 8; timeoutMs += 1) {
    const world = new World<Member>({ seed: 1, nodes: 3, start: (host) => startMember(host) });
    await world.runFor(100);
    let outcome: Outcome<unknown> | undefined;
    world.on("n1", ({ coordinator }) => {
      void coordinator
        .transaction((tx) => ["n2", "n3"].map((id) => tx.on(storeAt(id)).put("x", 1)), { timeoutMs })
        .then((ending) => (outcome = ending));
    });
    await world.runFor(3_000);
    const values = ["n2", "n3"].map((id) => world.node(id)!.store.peek("x"));
    t.is(values[0], values[1]);
    if (outcome!.status !== "in-doubt") t.is(values[0], outcome!.status === "committed" ? 1 : undefined);
    seen.add(outcome!.status);
  }
  t.log([...seen].join(", "));
  t.true(seen.has("aborted") && seen.has("committed"));
});

test("C24 a retry with the same key after any crash of the coordinator runs the work once", async (t) => {
  const steps = ["commit:send-prepare", "commit:before-persist", "commit:after-persist", "commit:hear-done"];
  for (const at of some(steps)) {
    const world = new World<Member>({ seed: 1, nodes: 3, start: (host) => startMember(host) });
    await world.runFor(100);
    const statuses: string[] = [];
    const order = (): void =>
      world.on("n1", ({ coordinator }) => {
        const work = async (tx: Parameters<Parameters<typeof coordinator.transaction>[0]>[0]) => {
          for (const store of ["n2", "n3"].map((id) => tx.on(storeAt(id))))
            await store.put("x", ((await store.get<number>("x")) ?? 0) + 1);
        };
        void coordinator.transaction(work, { key: "order 1" }).then(({ status }) => statuses.push(status));
      });
    world.points.trap("n1", at, 1, () => world.crash("n1", "power"));
    order();
    await world.until(() => !world.isUp("n1"), 1_000);
    world.start("n1");
    await world.runFor(5_000);
    order();
    order();
    // The work of the first call is aborted when its time limit has passed.
    await world.runFor(15_000);
    t.deepEqual(statuses, ["committed", "committed"], at);
    t.deepEqual(
      ["n2", "n3"].map((id) => world.node(id)!.store.peek("x")),
      [1, 1],
      at,
    );
  }
});

test("P22 an operator's decision survives a crash at every step, and is compared with the coordinator's [slow]", async (t) => {
  const steps = [
    ["commit:before-persist", 0],
    ["commit:before-persist", 0.2],
    ["commit:after-persist", 0],
    ["commit:abort", 0],
    ["commit:abort-done", 0],
  ] as const;
  for (const [at, after] of some(steps)) {
    const damages: unknown[] = [];
    const world = new World<Member>({
      seed: 1,
      nodes: 3,
      async start(host) {
        const member = await startMember(host);
        member.coordinator.on("damage", (damage) => damages.push(damage));
        return member;
      },
    });
    await world.runFor(100);
    world.crashAt("n1", "commit:after-persist");
    world.on("n1", ({ coordinator }) => {
      void coordinator.transaction((tx) => ["n2", "n3"].map((id) => tx.on(storeAt(id)).put("x", 1)));
    });
    await world.runFor(1_000);
    world.points.trap("n2", at, 1, () => world.at(world.now + after, () => world.crash("n2", "power")));
    world.on("n2", ({ coordinator }) => void coordinator.decide(coordinator.inDoubt()[0]!, "abort"));
    await world.until(() => !world.isUp("n2"), 1_000);
    t.false(world.isUp("n2"), at);
    world.start("n2");
    await world.runFor(1_000);
    world.start("n1");
    await world.runFor(5_000);
    // The event must be emitted exactly if the data disagree.
    const value = world.node("n2")!.store.peek("x");
    t.log(`${at} + ${after} ms: ${value === 1 ? "never decided" : "decided, and reported"}`);
    t.is(damages.length, value === 1 ? 0 : 1, at);
    t.is(world.node("n2")!.coordinator.metrics().in_doubt, 0);
  }
});
