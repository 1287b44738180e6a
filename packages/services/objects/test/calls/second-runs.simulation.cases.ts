// A method runs again, because its caller repeats an id or its commit is lost. Ann and Bob have 100 cents each.
import { TimeoutError } from "@coterie/host";
import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { createObjects } from "../../src/index.ts";
import { onObjects, onStore, upTo } from "../support/store.ts";

const stopped = { code: "OBJECTS_OUTCOME_UNKNOWN", message: /new call with a new id/ };

function define(scene) {
  const add = ({ state, name }, cents) => {
    if (scene.frozen === name) throw new Error("frozen");
    state.cents += cents;
    return true;
  };
  const account = {
    initial: { cents: 100 },
    methods: {
      add,
      tryAdd: (object, cents) => scene.frozen !== object.name && add(object, cents),
      cents: ({ state }) => state.cents,
      close: (object) => object.delete(),
    },
  };
  const methods = {
    run: (object) => scene.method(object),
    relay: (object, name, cents) => object.get("account", name).add(cents),
    relayTwice: (object, ...args) => object.get("bank", "d").relay(...args),
  };
  return { account, bank: { initial: { isDone: false }, methods } };
}

const withBank = (method, act) =>
  onObjects(define, {}, (scene) => {
    scene.frozen = "bob";
    const add = (object) => (name, cents, id) => object.call("account", name, "add", [cents], { id });
    scene.method = (object) => method(add(object), object, scene);
    const run = (id) => scene.objects.call("bank", "a", "run", [], { id });
    const cents = () => Promise.all(["ann", "bob"].map((name) => scene.objects.get("account", name).cents()));
    return act(Object.assign(scene, { run, cents }));
  });

const thawed = (scene) => (scene.frozen === "bob" ? Promise.reject(new Error("frozen")) : undefined);
const undoing =
  (credit, refund = (add) => add("ann", 30), debitId = undefined) =>
  async (add, object, scene) => {
    await add("ann", -30, debitId && `${debitId} ${scene.transfer}`);
    try {
      await credit(add, object, scene);
    } catch (error) {
      await refund(add, object, scene);
      throw error;
    }
    object.state.isDone = true;
  };
const relay = (object, ...args) => object.get("bank", "b").relay(...args);

const transfers = {
  "an inner call throws": undoing((add) => add("bob", 30)),
  "other code throws": undoing(async (add, _, scene) => (await thawed(scene)) ?? add("bob", 30)),
  "an inner call returns a refusal": async (add, object) => {
    await add("ann", -30);
    if (await object.get("account", "bob").tryAdd(30)) object.state.isDone = true;
    else await add("ann", 30);
  },
  "a third object credits": undoing(
    async (_, object, scene) => (await thawed(scene)) ?? relay(object, "bob", 30),
  ),
  "a third object refunds": undoing(
    (add) => add("bob", 30),
    (_, object) => relay(object, "ann", 30),
  ),
  "other code throws, and a third object refunds": undoing(
    async (add, _, scene) => (await thawed(scene)) ?? add("bob", 30),
    (_, object) => relay(object, "ann", 30),
  ),
  "a third object debits": async (add, object, scene) => {
    await relay(object, "ann", -30);
    if (scene.frozen) await add("ann", 30);
    else object.state.isDone = await add("bob", 30);
  },
  "two objects pass the debit on, and another refunds": async (add, object, scene) => {
    await object.get("bank", "c").relayTwice("ann", -30);
    if (scene.frozen) await relay(object, "ann", 30);
    else object.state.isDone = await add("bob", 30);
  },
  "the inner calls have ids": undoing(
    async (add, _, scene) => (await thawed(scene)) ?? add("bob", 30, `credit ${scene.transfer}`),
    (add, _, scene) => add("ann", 30, `refund ${scene.transfer}`),
    "debit",
  ),
};

for (const [why, method] of Object.entries(transfers))
  test(`second runs: a method never builds on a call that it has undone, if ${why}`, async (t) => {
    for (const isCommitLost of [false, true])
      await withBank(method, async (scene) => {
        const { run, cents, once, restart } = scene;
        if (isCommitLost)
          once("txn", /data\/bank\/a/, () => {
            scene.frozen = undefined;
            return Promise.reject(new TimeoutError("The store has not answered."));
          });
        await run(isCommitLost ? undefined : "one").catch(() => {});
        if (!isCommitLost) {
          await restart();
          scene.frozen = undefined;
          await run("one").catch((error) => t.like(error, { code: stopped.code }));
        }
        t.deepEqual([scene.frozen, await cents()], [undefined, [100, 100]]);
        scene.transfer = 2;
        await run("two");
        t.deepEqual(await cents(), [70, 130]);
      });
  });

test("second runs: a method that skips an undoing call cannot change its own object", (t) =>
  withBank(
    undoing((_, __, scene) => thawed(scene)),
    async (scene) => {
      await t.throwsAsync(scene.run("one"), { message: "frozen" });
      await t.throwsAsync(scene.run("one"), { message: "frozen" });
      scene.frozen = undefined;
      await t.throwsAsync(scene.run("one"), stopped);
      t.deepEqual(await scene.objects.list("bank"), []);
    },
  ));

test("second runs: a method whose arguments differ in each run is stopped before its first change", (t) =>
  withBank(
    async (_, object, scene) => {
      const reference = scene.below(1e9);
      const add = (name, cents) => object.get("account", name).add(cents, reference);
      await undoing(() => add("bob", 30))(add, object, scene);
    },
    async (scene) => {
      await t.throwsAsync(scene.run("one"), { message: "frozen" });
      scene.frozen = undefined;
      for (const _ of [1, 2]) await t.throwsAsync(scene.run("one"), stopped);
      t.deepEqual(await scene.cents(), [100, 100]);
      await scene.run("two");
      t.deepEqual(await scene.cents(), [70, 130]);
    },
  ));

test("second runs: a single changing call need not be repeated", (t) =>
  withBank(
    async (_, object, scene) => {
      await object.get("account", "ann").add(1, scene.below(1e9));
      await thawed(scene);
      object.state.isDone = true;
    },
    async (scene) => {
      for (const _ of [1, 2]) await t.throwsAsync(scene.run("one"), { message: "frozen" });
      scene.frozen = undefined;
      await scene.run("one");
      t.deepEqual(await scene.cents(), [103, 100]);
    },
  ));

test("second runs: a method never builds on the part of a failed call that it has undone", (t) =>
  withBank(
    async (add, object) => {
      if (object.name === "b") return (await add("ann", -30)) && add("bob", 30);
      await object.call("bank", "b", "run").catch(async (error) => {
        await add("ann", 30);
        throw error;
      });
    },
    async (scene) => {
      await t.throwsAsync(scene.run("one"), { message: "frozen" });
      scene.frozen = undefined;
      await t.throwsAsync(scene.run("one"), stopped);
      t.deepEqual(await scene.cents(), [100, 100]);
    },
  ));

const completed = {
  "one after another": async (add) => {
    await add("ann", -29);
    await add("ann", -1);
    await add("bob", 30);
  },
  together: async (add) => {
    await add("ann", -1);
    const ends = await Promise.allSettled([add("bob", 30), add("ann", -29)]);
    for (const { reason } of ends) if (reason) throw reason;
  },
  "with a failure that it returns": async (add) => {
    await add("ann", -30);
    return add("bob", 30).catch(() => "later");
  },
  "through a third object": async (add, object) => {
    await add("ann", -30);
    await relay(object, "bob", 30);
  },
  "one object directly and through a third": async (add, object) => {
    await add("ann", -10);
    await relay(object, "ann", -10);
    await add("ann", -10);
    await add("bob", 30);
  },
  "one object through a third, and then directly": async (add, object) => {
    await relay(object, "ann", -20);
    await add("ann", -10);
    await add("bob", 30);
  },
  "with an id for a call whose arguments change": async (add, object) => {
    await add("ann", -30);
    await add("log", object.now, "log");
    await add("bob", 30);
  },
};

for (const [how, method] of Object.entries(completed))
  test(`second runs: a repeat completes a method that has undone nothing, and calls ${how}`, async (t) => {
    for (const pauseMs of [10, 3_700_000])
      await withBank(method, async (scene) => {
        // With a state, Bob keeps his ids for longer than the bank does.
        scene.frozen = undefined;
        for (const cents of [1, -1]) await scene.objects.get("account", "bob").add(cents);
        scene.frozen = "bob";
        await scene.run("one").catch(() => {});
        await scene.run("one").catch(() => {});
        scene.frozen = undefined;
        scene.skippedMs = pauseMs;
        await scene.restart();
        await scene.pause(10_000);
        await scene.run("one");
        t.deepEqual(await scene.cents(), [70, 130]);
      });
  });

test("second runs: after a lost commit, a method that has undone nothing completes, also through a third object", (t) =>
  withBank(
    async (add, object) => {
      await completed["one object through a third, and then directly"](add, object);
      object.state.isDone = true;
    },
    async (scene) => {
      scene.frozen = undefined;
      scene.once("txn", /data\/bank\/a/, () =>
        Promise.reject(new TimeoutError("The store has not answered.")),
      );
      await scene.run();
      t.deepEqual(await scene.cents(), [70, 130]);
    },
  ));

test("second runs: a method completes on a slow store, although an inner call has changed 100 objects", (t) =>
  onStore("callees", async ({ host, store, replaced, pause }) => {
    const scene = { frozen: "bob" };
    const { account } = define(scene);
    const methods = {
      payAll: (object) => Promise.all(upTo(100).map((name) => object.get("account", `${name}`).add(1))),
      run: (object) =>
        object
          .get("bank", "b")
          .payAll()
          .then(() => object.get("account", "bob").add(1)),
    };
    async function* entries(keys) {
      await pause(250);
      yield* store.entries(keys);
    }
    const objects = await createObjects(host, replaced({ entries }), {
      account,
      bank: { initial: {}, methods },
    });
    const run = () => objects.call("bank", "a", "run", [], { id: "one" });
    await t.throwsAsync(run(), { message: "frozen" });
    scene.frozen = "nobody";
    t.true(await run());
    t.is(await objects.get("account", "99").cents(), 101);
    objects.stop();
  }));

test("second runs: a call that the method has tried twice takes effect once", (t) =>
  withBank(
    async (add, _, scene) => {
      await add("bob", 30).catch(() => {
        scene.frozen = undefined;
        return add("bob", 30);
      });
      throw new Error("late");
    },
    async ({ run, cents }) => {
      await t.throwsAsync(run("one"), { message: "late" });
      await t.throwsAsync(run("one"), stopped);
      t.deepEqual(await cents(), [100, 130]);
    },
  ));

test("second runs: an id returns the first result of a method that has changed only other objects", (t) =>
  withBank(
    async (add, _, scene) => (await add("ann", -++scene.fee)) && scene.fee,
    async (scene) => {
      scene.fee = 0;
      t.deepEqual([await scene.run("one"), await scene.run("one"), await scene.cents()], [1, 1, [99, 100]]);
    },
  ));

test("second runs: in a full store, a method with an id can delete other objects", (t) =>
  withBank(
    (_, object) => object.get("account", "ann").close(),
    async ({ objects, store, run }) => {
      await objects.get("account", "ann").add(1);
      await apiOf(store).propose({ type: "limit", bytesMax: store.metrics().store_bytes - 1 });
      await run("one");
      t.deepEqual(await objects.list("account"), []);
    },
  ));
