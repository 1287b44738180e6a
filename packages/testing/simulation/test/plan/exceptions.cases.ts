import type { Host } from "@coterie/host";
import { DiskError } from "@coterie/storage";
import test from "ava";
import { drawPlan, type Step, type Suite, simulate } from "../../src/index.ts";

const idle: Suite<Host> = {
  name: "idle",
  nodes: 3,
  node: (host) => host,
  workload: { draw: () => ({ op: "ping" }), perform: () => null },
  converged: () => true,
  faults: "nothing",
  calls: 0,
  durationMs: 1_000,
  livenessMs: 1_000,
};

const run = (changes: Partial<Suite<Host>>, ...steps: Step[]) =>
  simulate({ ...idle, ...changes, plan: { ...drawPlan(idle, 1), steps } });

test("a disk fault excuses only a disk error, and only in a process that has met the fault", async (t) => {
  const stop = async (error: Error, ...steps: Step[]) => {
    const node = (host: Host): Host => {
      if (host.id === "n1") host.clock.wake(host.clock.now() + 500, () => host.fail(error));
      return host;
    };
    const { violation, exceptions } = await run({ node }, ...steps);
    return violation?.kind ?? [...exceptions.keys()].join();
  };
  const ofDisk = new Error("stopped", { cause: new AggregateError([new DiskError("failed")]) });
  const restart: Step = { do: "crash", node: "n1", atMs: 100, forMs: 10, kind: "process" };
  t.is(await stop(ofDisk), "node failed");
  for (const kind of ["disk-full", "sync-fails"] as const) {
    const fault: Step = { do: kind, node: "n1", atMs: 10, forMs: 10 };
    t.is(await stop(ofDisk, fault), "disk-error-stop");
    t.is(await stop(new TypeError("a bug"), fault), "node failed");
    t.is(await stop(ofDisk, fault, restart), "node failed");
  }
});

test("a lost disk skips the check of progress visibly, unless the suite heals it", async (t) => {
  const wipe: Step = { do: "wipe", node: "n3", atMs: 10, forMs: 10 };
  const stuck = { heals: "all", converged: () => false } as const;
  const skipped = await run(stuck, wipe);
  t.like(skipped, { ok: true, skippedProgress: true });
  t.regex(skipped.story, /exception lost-disks, 1 time: /);
  const checked = await run({ ...stuck, healsLostDisks: () => true }, wipe);
  t.like(checked, { violation: { kind: "no convergence" }, skippedProgress: false });
});

test("only a minority loses disks, even if the faults aim at the leader", async (t) => {
  const suite: Suite<Host> = { ...idle, faults: ["wipe"], intensity: 8, isChief: ({ id }) => id === "n1" };
  const { plan, skippedProgress } = await simulate({ ...suite, seed: 1 });
  t.false(skippedProgress);
  const steps = plan.steps.map((step) => ({ ...step, lostDisksMax: undefined }));
  t.true(
    (await simulate({ ...suite, plan: { ...plan, steps } })).skippedProgress,
    "an old plan has no limit",
  );
});

test("the exception of a suite is counted, and needs a reason", async (t) => {
  const workload: Suite<Host>["workload"] = { ...idle.workload, judge: (_, run) => void run!.except!("odd") };
  const { exceptions } = await run({ workload, exceptions: { odd: "It is odd." } });
  t.deepEqual([...exceptions], [["odd", { reason: "It is odd.", times: 1 }]]);
  await t.throwsAsync(run({ workload }), { message: /"odd" has no reason/ });
});

test("only a call that is made overlaps a fault, and only a fault that hits", async (t) => {
  const call = (atMs: number, node: string): Step => ({ do: "call", atMs, node, client: 1, call: {} });
  const { overlap } = await run(
    {},
    { do: "crash", node: "n1", atMs: 100, forMs: 100, kind: "process" },
    { do: "pause", node: "n1", atMs: 110, forMs: 500, stopped: false },
    ...[call(50, "n2"), call(150, "n1"), call(160, "n2"), call(300, "n2")],
  );
  t.deepEqual(overlap, { calls: 1, due: 2 });
});

test("the calls of a script overlap faults too", async (t) => {
  const script: Suite<Host>["script"] = () => ({
    machines: [],
    history: [50, 550, 560].map((at) => ({
      process: "1",
      input: {},
      invokedAt: at,
      completedAt: at,
      outcome: "ok",
    })),
    run: ({ world }) => world.run(1_000),
  });
  const { overlap } = await run(
    { script },
    { do: "crash", node: "n3", atMs: 510, forMs: 200, kind: "power" },
  );
  t.is(overlap.calls, 2);
});

test("in a script, the faults of a node last until the script heals that node", async (t) => {
  const wasUp: boolean[] = [];
  const script: Suite<Host>["script"] = () => ({
    machines: ["client"],
    history: [],
    async run({ world, heal, stop }) {
      await world.run(100, stop);
      for (const healthy of [["n1", "n2", "client"], world.ids]) {
        heal(healthy);
        await world.run(world.now + 1_000, stop);
        wasUp.push(world.isUp("n3"));
      }
    },
  });
  await run({ script }, { do: "crash", node: "n3", atMs: 10, forMs: 200, kind: "power" });
  t.deepEqual(wasUp, [false, true]);
});
