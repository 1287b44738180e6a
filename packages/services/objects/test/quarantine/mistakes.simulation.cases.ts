// Code that crashes, blocks or deadlocks.
import test from "ava";
import { defineObject } from "../../src/index.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf, runsById, streamOf } from "../support/runs.ts";
import { cluster, sleep } from "../support/world.ts";

const names = Array.from({ length: 10 }, (_, i) => `${i}`);

test("mistakes: a step that ends its process parks its own run, and not the runs beside it [slow]", async (t) => {
  let [crashes, isMended] = [0, false];
  const nodes = await cluster(
    (host) => {
      const work = async (id: string) => {
        await sleep(host, id === "bad" ? 1_500 : 20_000);
        if (id === "bad" && !isMended) await nodes.crash(host.id, () => crashes++);
      };
      const flow = defineWorkflow({
        run: (run) => run.step("resize", () => work(run.id), { attemptsMax: 1 }),
      });
      return host.id === "n2" ? { flow } : ({} as never);
    },
    { nodes: 2 },
  );
  const { world, ask, call, warnings } = nodes;
  for (const name of [...names, "bad"]) await call("n2", "flow", name, "start");
  await world.runFor(700_000);
  const runs = await ask("n2", (objects) => runsById(objects, "flow"));
  t.deepEqual(
    runs.map(({ status }) => status),
    [...names.map(() => "completed"), "blocked"],
  );
  t.is(crashes, 7);
  t.true((await call("n2", "flow", "0", "inspect")).steps[0].lostAttempts >= 2);
  t.like(await call("n2", "flow", "bad", "inspect"), {
    error: { code: "WORKFLOW_PARKED" },
    waitingFor: [{ lostAttempts: 7 }],
  });
  t.true(warnings.some((text) => /"bad" of flow is blocked.*7 attempts of step "resize"/.test(text)));
  isMended = true;
  t.deepEqual(
    [await call("n2", "flow", "0", "resume"), await call("n2", "flow", "bad", "resume")],
    [false, true],
  );
  await ask("n2", (objects) => resultOf(objects, "flow", "bad"));
});

test("mistakes: the result of a step that has blocked its process for longer than the lease counts", async (t) => {
  const began: string[] = [];
  const nodes = await cluster((host) => {
    const render = async () => {
      began.push(host.id);
      nodes.world.at(nodes.world.now, () => nodes.world.pause(host.id));
      nodes.world.at(nodes.world.now + 10_000, () => nodes.world.resume(host.id));
      await sleep(host, 1);
      return host.id;
    };
    return host.id === "n1"
      ? ({} as never)
      : { flow: defineWorkflow({ run: (run) => run.step("render", render) }) };
  });
  nodes.begin("n1", (objects) => objects.call("flow", "1", "start"));
  await nodes.world.runFor(60_000);
  t.like(await nodes.call("n1", "flow", "1", "inspect"), { status: "completed", result: began[0] });
  t.is(new Set(began).size, 2);
  t.is(began.length, 2);
});

for (const [writers, expected] of [
  [[], []],
  [[1], ["chunk", "restart", "gap"]],
  [[2], ["chunk", "restart"]],
  [
    [1, 2],
    ["chunk", "restart", "chunk", "restart", "gap"],
  ],
] as [number[], string[]][])
  test(`mistakes: if a replaced attempt wins, its stream shows what is missing, with chunks from attempts [${writers}]`, async (t) => {
    const nodes = await cluster((host) => {
      const render = async ({ attempt, write }) => {
        if (writers.includes(attempt)) write("begun");
        await sleep(host, attempt === 1 ? 500 : 60_000);
        nodes.world.at(nodes.world.now, () => nodes.world.pause(host.id));
        nodes.world.at(nodes.world.now + 10_000, () => nodes.world.resume(host.id));
        await sleep(host, 1);
        return attempt;
      };
      return host.id === "n1"
        ? ({} as never)
        : { flow: defineWorkflow({ run: (run) => run.step("render", render) }) };
    });
    nodes.begin("n1", (objects) => objects.call("flow", "1", "start"));
    await nodes.world.runFor(30_000);
    t.like(await nodes.call("n1", "flow", "1", "inspect"), { status: "completed", result: 1 });
    const events = await nodes.ask("n2", (objects) => Array.fromAsync(streamOf(objects, "flow", "1")));
    t.deepEqual(
      events.map(({ type }) => type),
      expected,
    );
  });

test("mistakes: an alarm that ends its process is parked, and the alarms beside it run", async (t) => {
  let crashes = 0;
  const nodes = await cluster(
    (host) => {
      const box = defineObject({
        initial: { rang: 0, isBad: false },
        methods: {
          ring(object, at: number, isBad: boolean) {
            object.state.isBad = isBad;
            object.setAlarm({ at });
          },
          read: (object) => object.state.rang,
        },
        async onAlarm(object) {
          await (object.state.isBad ? nodes.crash(host.id, () => crashes++) : sleep(host, 100));
          object.state.rang++;
        },
      });
      const flow = defineWorkflow({
        async run(run) {
          await run.sleep("wait", 200_000);
          nodes.world.crashAt(host.id, "objects:before-commit", 1, () => {
            crashes++;
            nodes.world.at(nodes.world.now + 1_000, () => nodes.world.start(host.id));
          });
        },
      });
      return host.id === "n2" ? { box, flow } : ({} as never);
    },
    { nodes: 2, options: { lostAttemptsMax: 4 } },
  );
  const { world, call, warnings, metric } = nodes;
  const at = world.host("n2")!.clock.wall() + 5_000;
  for (const name of [...names, "bad"]) await call("n1", "box", name, "ring", at, name === "bad");
  await call("n1", "flow", "1", "start");
  await world.runFor(100_000);
  for (const name of names) t.is(await call("n1", "box", name, "read"), 1);
  t.deepEqual([crashes, metric("alarms_parked") > 0], [5, true]);
  t.regex(warnings.join("\n"), /alarm of box\/bad is parked/);
  await call("n1", "box", "bad", "ring", at, false);
  await world.runFor(200_000);
  t.deepEqual([await call("n1", "box", "bad", "read"), metric("alarms_parked"), crashes], [1, 0, 10]);
  t.like(await call("n1", "flow", "1", "inspect"), { status: "blocked", error: { code: "WORKFLOW_PARKED" } });
});

test("mistakes: a method that ends its process is given up after three nodes", async (t) => {
  let crashes = 0;
  const nodes = await cluster((host) => {
    const box = defineObject({ initial: 0, methods: { boom: () => nodes.crash(host.id, () => crashes++) } });
    return host.id === "n1" ? ({} as never) : { box };
  });
  await t.throwsAsync(nodes.call("n1", "box", "a", "boom"), {
    code: "OBJECTS_OUTCOME_UNKNOWN",
    message: /3 nodes have failed/,
  });
  await nodes.world.runFor(60_000);
  t.deepEqual([crashes, nodes.metric("calls_given_up")], [3, 1]);
});

async function bank() {
  const nodes = await cluster(
    (host) => ({
      account: defineObject({
        initial: { balance: 100 },
        methods: {
          async transfer(object, to: string, amount: number) {
            object.state.balance -= amount;
            await sleep(host, 1_000);
            await object.call("account", to, "deposit", [amount]);
          },
          async deposit(object, amount: number, takesMs = 0) {
            await sleep(host, takesMs);
            object.state.balance += amount;
          },
          fail(object, to: string) {
            void object.call("account", to, "deposit", [1]).then(() => {});
            throw new Error("No");
          },
          hang: (object, to: string, takesMs: number) =>
            object.call("account", to, "deposit", [1, takesMs]).then(() => new Promise(() => {})),
          abort: (object, to: string) => object.call("account", to, "deposit", [1], { timeoutMs: 100 }),
          async late(object, to: string) {
            await sleep(host, 2_000);
            await object.call("account", to, "deposit", [1, 2_000]);
          },
          async both(object, ...others: string[]) {
            await sleep(host, 2_000);
            for (const call of others.map((to) => object.call("account", to, "deposit", [1, 2_000])))
              await call;
          },
          forward: (object, to: string) => object.call("account", to, "deposit", [1]),
          post: (object, to: string) => void object.call("account", to, "deposit", [1]),
          overflow(object, to: string) {
            void object.call("account", to, "deposit", [1]);
            return Symbol();
          },
          read: (object) => object.state.balance,
        },
      }),
    }),
    { options: { methodTimeoutMs: 3_000 } },
  );
  const send = (name: string, method: string, ...args: unknown[]) =>
    nodes.begin("n1", (objects) => objects.call("account", name, method, args));
  const read = async (name: string) => {
    await nodes.world.runFor(5_000);
    return nodes.call("n1", "account", name, "read");
  };
  return { ...nodes, send, read };
}

test("mistakes: transfers that wait for each other create no money", async (t) => {
  const { world, send, read } = await bank();
  const failures = new Set<number>();
  for (const [i, gapMs] of [0, 0, 0, 1, 2, 5, 50, 500].entries()) {
    const first = send(`a${i}`, "transfer", `b${i}`, 10);
    await world.runFor(gapMs);
    const errors = [];
    for (const end of [first, send(`b${i}`, "transfer", `a${i}`, 30)])
      errors.push(await end().catch((error) => error));
    t.is((await read(`a${i}`)) + (await read(`b${i}`)), 200);
    t.regex(String(errors.find(Boolean)), /wait for each other/);
    failures.add(errors.filter(Boolean).length);
  }
  t.deepEqual([...failures].sort(), [1, 2]);
});

test("mistakes: a method that fails withdraws its calls, and its error tells of those that have returned", async (t) => {
  const { world, send, read } = await bank();
  for (const method of ["fail", "abort", "overflow"]) {
    send("busy", "deposit", 0, 1_000);
    await world.runFor(50);
    await t.throwsAsync(send("a", method, "busy")());
    t.is(await read("busy"), 100);
  }
  t.like(await t.throwsAsync(send("a", "late", "b")(), { message: /long work\.$/ }), { mayCommit: false });
  t.is(await read("b"), 100);
  await t.throwsAsync(send("a", "hang", "b", 0)(), { message: /that have returned stay in effect/ });
  t.is(await read("b"), 101);
});

test("mistakes: a withdrawn call that its method has not awaited yet does not end the process", async (t) => {
  const { send, read } = await bank();
  await t.throwsAsync(send("a", "both", "b", "c")(), { name: "TimeoutError" });
  t.deepEqual([await read("b"), await read("c")], [100, 100]);
});

test("mistakes: the call of a method that has returned may wait for longer than that method could", async (t) => {
  const { world, send, read } = await bank();
  for (const _ of [1, 2]) send("busy", "deposit", 0, 2_000);
  await world.runFor(50);
  await send("a", "post", "busy")();
  t.is(await read("busy"), 101);
});

test("mistakes: a repeated id does not repeat the calls of a method that changes only other objects", async (t) => {
  const { ask, read } = await bank();
  for (const name of ["a", "a", "b"])
    await ask("n1", (objects) => objects.call("account", name, "forward", ["c"], { id: "once" }));
  t.is(await read("c"), 102);
});

test("mistakes: a retry that arrives after its run was deleted does not start the run again", async (t) => {
  let starts = 0;
  const { world, begin, ask } = await cluster(
    (host) =>
      host.id === "n2"
        ? { flow: defineWorkflow({ keepMs: 1_000, run: (run) => run.step("a", () => ++starts) }) }
        : ({} as never),
    { options: { leaseMs: 600_000 } },
  );
  const heal = world.cut([
    ["n2", "n1"],
    ["n2", "n3"],
  ]);
  const started = begin("n3", (objects) => objects.call("flow", "1", "start", [], { timeoutMs: 600_000 }));
  await world.runFor(40_000);
  const { entries } = await ask("n1", (objects) => objects.store.range({ prefix: "$objects/data/" }));
  t.deepEqual([starts, entries], [1, []]);
  heal();
  await t.throwsAsync(started(), { code: "OBJECTS_OUTCOME_UNKNOWN" });
  t.is(starts, 1);
});
