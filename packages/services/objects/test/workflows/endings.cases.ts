// How runs and objects end: failures, cancellations, cleanup steps, and what stays in the store.
import test, { type ExecutionContext } from "ava";
import { ObjectKeys } from "../../src/core/keys.ts";
import { defineObject, type Objects } from "../../src/index.ts";
import { defineWorkflow, WorkflowFailedError, type WorkflowRun } from "../../src/workflows/index.ts";
import { testObjects as onNode } from "../support/memory-objects.ts";
import { resultOf } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const [hour, day] = [3_600_000, 86_400_000];

async function started(t: ExecutionContext, run: (run: WorkflowRun) => Promise<unknown>, others = {}) {
  const objects = await testObjects({ flow: defineWorkflow({ run }), ...others }, { workWaitMs: 20 });
  t.teardown(() => objects[Symbol.asyncDispose]());
  const flow = objects.get("flow", "1");
  await flow.start();
  await objects.advance(0);
  const status = async () => {
    await objects.advance(0);
    return (await flow.inspect())!.status;
  };
  return { objects, flow, status, result: () => resultOf(objects, "flow", "1") };
}

const keysOf = async ({ store, prefix }: Pick<Objects, "store" | "prefix">) =>
  (await store.range({ prefix })).entries.map(({ key }) => key).filter((key) => /data\/|due\//.test(key));

const room = defineObject({
  initial: {},
  methods: {
    say(object, ...lines: string[]) {
      for (const line of lines) object.broadcast(line);
      return object.sequence;
    },
    close: (object) => object.delete(),
  },
});

test("endings: a run leaves the store soon after keepMs, and its id can be used again", async (t) => {
  const flow = defineWorkflow({ keepMs: 1_000, run: (run, n: number) => run.step("a", () => n) });
  await using objects = await testObjects({ flow });
  for (const n of [1, 2]) {
    await objects.get("flow", "1").start(n);
    t.is(await resultOf(objects, "flow", "1"), n);
    await objects.advance(29_000);
    t.not((await keysOf(objects)).length, 0);
    await objects.advance(1_000);
    t.deepEqual(await keysOf(objects), []);
  }
});

test("endings: a deleted object leaves the store, and its sequence numbers are not used again", async (t) => {
  await using objects = await testObjects({ room });
  const lobby = objects.get("room", "lobby");
  await lobby.say("a", "b", "c");
  await using live = objects.subscribe("room", "lobby");
  await live.ready;
  await lobby.close();
  await objects.advance(hour);
  t.deepEqual(await keysOf(objects), []);
  t.is(await lobby.say(), 0);
  await using early = objects.subscribe("room", "lobby");
  t.is(await early.ready, 0);
  t.is(await lobby.say("d", "e", "f"), 6);
  for (const subscription of [
    live,
    early,
    ...[0, 3].map((after) => objects.subscribe("room", "lobby", { after })),
  ])
    t.deepEqual((await subscription.next()).value, { sequence: 4, message: "d" });
  await t.throwsAsync(objects.subscribe("room", "lobby", { after: 2 }).next(), {
    code: "OBJECTS_BROADCASTS_LOST",
  });
  t.is(await objects.get("room", "other").say("a"), 1);
});

test.serial("endings: a node removes the records that are left of deleted objects [slow]", async (t) => {
  await using objects = await onNode({ room, flow: defineWorkflow({ run: async () => {} }) });
  const { store, prefix } = objects;
  const kept =
    '{"format":1,"version":1,"alarm":null,"retry":null,"purgeAt":null,"i":[4,4,3],"b":[8,8,7],"r":[1,1,0],"sessions":{"open":[],"evicted":-1}}';
  const leftovers = Array.from(
    { length: 450 },
    (_, i) => new ObjectKeys(prefix, ["room", "flow", "gone"][i % 3]!, `${i}`),
  );
  await store.txn({ do: leftovers.map(({ record }) => ({ put: record, value: kept })) });
  for (const name of ["1", "2"]) await objects.get("room", name).say("hello");
  await objects.get("room", "2").close();
  const others = (await keysOf(objects)).filter((key) => !leftovers.some(({ record }) => record === key));
  await store.delete(`${prefix}swept`);
  const swept = store.watch(`${prefix}swept`).next();
  await objects.restart();
  await swept;
  t.deepEqual(await keysOf(objects), others);
  t.is(await objects.get("room", "0").say("again"), 8);
});

test("endings: a failed run warns, counts, and keeps the stack and the causes of its error", async (t) => {
  const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
  const charge = function charge(): never {
    throw new TypeError("fetch failed", { cause: new AggregateError([refused], "") });
  };
  const shop = defineObject({ initial: 0, methods: { charge } });
  const pay = defineWorkflow({
    run: (run) =>
      run.step("charge", ({ objects }) => objects.call("shop", "a", "charge"), { attemptsMax: 2 }),
  });
  const { objects, flow, result } = await started(t, (run) => run.child("pay", "pay"), { shop, pay });
  const { id } = (await flow.inspect())!.waitingFor[0]!.child!;
  const original = {
    name: "TypeError",
    cause: { name: "AggregateError", errors: [{ code: "ECONNREFUSED" }] },
  };
  t.like(await objects.call("pay", id, "inspect"), { waitingFor: [{ error: original }] });
  await objects.advance(1_000);
  const { cause } = await t.throwsAsync(result(), { instanceOf: WorkflowFailedError });
  t.like(cause.cause!.cause, original);
  t.regex(cause.cause!.cause!.stack!, /at .*charge .*endings/);
  t.regex(objects.warnings.at(-1)!, /^Run "1" of flow has failed: .*fetch failed: connect ECONNREFUSED$/);
  t.like(objects.metrics(), { objects_runs_failed: 2, objects_step_failures: 2, objects_runs_completed: 0 });
});

test("endings: a flood of failed runs gives a few warnings", async (t) => {
  await using objects = await testObjects({
    flow: defineWorkflow({ run: () => Promise.reject(new Error("No")) }),
  });
  await Promise.all(Array.from({ length: 50 }, (_, i) => objects.get("flow", `${i}`).start()));
  t.deepEqual([objects.warnings.length, objects.metrics().objects_runs_failed], [10, 50]);
});

/** A step whose first attempt fails. */
const flaky =
  (log: string[], name: string) =>
  ({ attempt }: { attempt: number }) => {
    if (attempt === 1) throw new Error("The bank is down.");
    log.push(name);
  };

test("endings: cancel lets a refund that waits for its retry finish, and the cleanup steps after it", async (t) => {
  const log: string[] = [];
  const { objects, flow, status } = await started(t, async (run) => {
    try {
      await run.step("ship", () => Promise.reject(new Error("Sold out")), { attemptsMax: 1 });
    } catch {
      await run.step("refund", flaky(log, "refund"), { cleanup: true });
      await run.step("restock", flaky(log, "restock"), { cleanup: true });
      await run.step("advertise", () => void log.push("advertise"));
    }
  });
  t.true(await flow.cancel());
  await objects.restart();
  t.deepEqual([await status(), log], ["running", []]);
  await objects.advance(10_000);
  t.deepEqual([await status(), log], ["cancelled", ["refund", "restock"]]);
});

test("endings: cancel drops a step after a failure that says it is no cleanup", async (t) => {
  const log: string[] = [];
  const { flow, status } = await started(t, async (run) => {
    await run.waitForEvent("bid", { timeoutMs: 0 }).catch(() => {});
    await run.step("fallback", flaky(log, "fallback"), { cleanup: false });
  });
  await flow.cancel();
  t.deepEqual([await status(), log], ["cancelled", []]);
});

test("endings: after cancel, the function undoes steps and children only once they have stopped", async (t) => {
  const log: string[] = [];
  const booking = Promise.withResolvers<void>();
  const part = defineWorkflow({
    async run(run) {
      await run.sleep("wait", day).finally(() => run.sleep("undo", 1_000, { cleanup: true }));
    },
  });
  const book = async ({ signal }: { signal: AbortSignal }) => {
    await booking.promise;
    log.push(`book, aborted: ${signal.aborted}`);
  };
  const { objects, flow, status } = await started(
    t,
    async (run) => {
      try {
        await (run.id === "1" ? run.step("book", book) : run.child("part", "part"));
      } finally {
        await run.step("release", () => void log.push(`release ${run.id}`), { cleanup: true });
      }
    },
    { part },
  );
  await objects.get("flow", "2").start();
  await Promise.all([flow.cancel(), objects.get("flow", "2").cancel()]);
  await objects.advance(999);
  t.deepEqual(log, []);
  await objects.advance(5_000);
  booking.resolve();
  t.is(await status(), "cancelled");
  t.deepEqual(log, ["release 2", "book, aborted: true", "release 1"]);
});

test("endings: cancel waits at most ten minutes for a child that does not stop", async (t) => {
  const part = defineWorkflow({
    run: (run) => run.sleep("wait", day).finally(() => run.sleep("undo", day, { cleanup: true })),
  });
  const { objects, flow, status } = await started(t, (run) => run.child("part", "part"), { part });
  await flow.cancel();
  await objects.advance(599_000);
  t.is(await status(), "running");
  await objects.advance(1_000);
  t.is(await status(), "cancelled");
});

test("endings: a cleanup step waits for earlier steps, and a function that throws waits for its cleanup steps", async (t) => {
  const log: string[] = [];
  const { objects, status } = await started(t, async (run) => {
    const fail = (name: string) => run.step(name, () => Promise.reject(new Error(name)), { attemptsMax: 1 });
    try {
      await Promise.all([run.step("hotel", flaky(log, "hotel")), fail("flight")]);
    } catch {
      const release = run.step("release", ({ attempt }) => flaky(log, "release")({ attempt }), {
        cleanup: true,
        backoffMs: 1,
      });
      await Promise.all([
        release,
        run.step("refund", flaky(log, "refund"), { backoffMs: 5_000 }),
        run.sleep("pause", 2_000).then(() => fail("mail")),
      ]);
    }
  });
  await objects.advance(3_000);
  await objects.restart();
  t.deepEqual([await status(), log], ["running", ["hotel", "release"]]);
  await objects.advance(3_000);
  t.deepEqual([await status(), log], ["failed", ["hotel", "release", "refund"]]);
});

test("endings: a wait that has lost a race can be cancelled, and then takes no event and no place [slow]", async (t) => {
  const { objects, flow, result } = await started(t, async (run) => {
    const seen: unknown[] = [];
    while (seen.length < 503) {
      const round = new AbortController();
      const { signal } = round;
      const branch = async () => void (await run.sleep("never awaited", day, { signal }));
      void branch();
      seen.push(
        await Promise.race([run.waitForEvent("bid", { signal }), run.sleep("pause", 1_000, { signal })]),
      );
      round.abort();
    }
    return seen.slice(0, 3);
  });
  await objects.advance(1_000);
  await flow.send("bid", 0);
  await objects.restart();
  await Promise.all(Array.from({ length: 501 }, (_, i) => flow.send("bid", i + 1)));
  t.deepEqual(await result(), [undefined, 0, 1]);
  t.deepEqual(objects.warnings, []);
});

test("endings: a signal that is aborted outside the workflow's function is ignored with a warning", async (t) => {
  const outside = new AbortController();
  const { objects, status } = await started(t, (run) => run.sleep("pause", day, { signal: outside.signal }));
  outside.abort();
  t.is(await status(), "running");
  t.regex(objects.warnings.join(), /signal of sleep "pause" was aborted outside/);
});

test("endings: a loop that retries a failed step can be cancelled", async (t) => {
  const { objects, flow, status } = await started(t, async (run) => {
    const poll = () => run.step("poll", () => Promise.reject(new Error("Not yet")), { attemptsMax: 2 });
    for (;;)
      await Promise.any([poll()]).catch((error) => (run.isCancelled ? Promise.reject(error) : undefined));
  });
  await objects.advance(2_500);
  await flow.cancel();
  await objects.advance(1_000);
  t.is(await status(), "cancelled");
});

for (const how of ["a step's timeout", "a child's timeout", "a child's signal", "another branch"])
  test(`endings: after ${how}, a cleanup step waits for the work that still runs`, async (t) => {
    const log: string[] = [];
    const charging = Promise.withResolvers<void>();
    const charge = () => charging.promise.then(() => void log.push("charge"));
    const pay = defineWorkflow({ run: (run) => run.step("charge", charge) });
    const { objects, status } = await started(
      t,
      async (run) => {
        const race = new AbortController();
        const work = {
          "a step's timeout": () => run.step("charge", charge, { holdMsMax: 1_000, attemptsMax: 1 }),
          "a child's timeout": () => run.child("pay", "pay", undefined, { timeoutMs: 1_000 }),
          "a child's signal": () => run.child("pay", "pay", undefined, { signal: race.signal }),
          "another branch": () =>
            run
              .step("reserve", flaky([], "reserve"), { backoffMs: 3_000 })
              .then(() => run.step("charge", charge)),
        }[how]!;
        await Promise.race([work(), run.sleep("limit", 2_000)]).catch(() => {});
        race.abort();
        await run.step("refund", () => void log.push("refund"), { cleanup: true });
      },
      { pay },
    );
    await objects.advance(63_000);
    t.regex(objects.warnings.join(), /^In run "1" of flow, the cleanup step "refund" still waits for [^,]*$/);
    charging.resolve();
    await objects.advance(2_000);
    t.deepEqual([await status(), log], ["completed", ["charge", "refund"]]);
  });

test("endings: cancel lets a child finish that is marked as cleanup", async (t) => {
  const refund = defineWorkflow({ run: (run) => run.sleep("bank", day) });
  const { objects, flow, status } = await started(
    t,
    (run) => run.child("refund", "refund", undefined, { cleanup: true }).then(() => run.sleep("pause", day)),
    { refund },
  );
  await flow.cancel();
  await objects.advance(day);
  t.is(await status(), "cancelled");
  t.like(await flow.inspect(), { steps: [{ name: "refund", status: "completed" }] });
});

test("endings: a thrown object without a message shows its fields", async (t) => {
  const { result } = await started(t, () => Promise.reject({ status: 402, headers: { key: "secret" } }));
  await t.throwsAsync(result(), { message: /has failed: \{"status":402\}$/ });
});

test("endings: a step that throws a revoked Proxy fails like any other", async (t) => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const { status } = await started(t, (run) =>
    run.step("a", () => Promise.reject(proxy), { attemptsMax: 1 }),
  );
  t.is(await status(), "failed");
});
