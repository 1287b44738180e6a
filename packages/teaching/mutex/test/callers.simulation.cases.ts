// Several callers on one node, and the end of a node.
import { World } from "@coterie/simulation";
import test from "ava";
import { createMutex } from "../src/index.ts";

async function scene(algorithm) {
  const options = { algorithm, lostAfterMs: 1_000, hopIntervalMs: 50, timeoutMs: 8_000 };
  const start = (host, nodes) => createMutex(host, { ...options, nodes: [...nodes, "n1"] });
  const world = new World({ seed: 1, nodes: 3, start });
  await world.runFor(1_500);
  const acquire = async (id, ms = 300) => {
    const call = { is: "waiting" };
    world.on(id, (mutex) => {
      mutex.acquire().then(
        (held) => Object.assign(call, { is: "holding", held }),
        (error) => Object.assign(call, { is: error.name }),
      );
    });
    await world.runFor(ms);
    return call;
  };
  const act = (id, step) => {
    world.on(id, (mutex) => void step(mutex));
    return world.runFor(300);
  };
  return { world, acquire, act };
}
const statesOf = (calls) => calls.map(({ is }) => is).join();

for (const algorithm of ["ricart-agrawala", "maekawa", "token-ring"]) {
  test(`${algorithm}: another node comes before the next caller, and a second release changes nothing`, async (t) => {
    const { acquire, act } = await scene(algorithm);
    const calls = [await acquire("n1"), await acquire("n1"), await acquire("n1"), await acquire("n2")];
    await act("n1", () => calls[0].held[Symbol.dispose]());
    t.is(statesOf(calls), "holding,waiting,waiting,holding");
    await act("n2", () => calls[3].held[Symbol.dispose]());
    calls.push(await acquire("n3"));
    await act("n1", () => calls[0].held[Symbol.dispose]());
    t.is(statesOf(calls.slice(1)), "holding,waiting,holding,waiting");
    t.false(calls[1].held.signal.aborted);
  });

  test(`${algorithm}: a caller that gives up does not release the lock of another caller on its node`, async (t) => {
    const { acquire, act } = await scene(algorithm);
    const calls = [await acquire("n1"), await acquire("n2")];
    await act("n1", (mutex) => mutex.acquire({ timeoutMs: 10 }).catch(() => {}));
    t.is(statesOf(calls), "holding,waiting");
  });

  test(`${algorithm}: a node that closes tells its holder and its callers, and lets the others in`, async (t) => {
    const { world, acquire, act } = await scene(algorithm);
    const calls = [await acquire("n1"), await acquire("n1"), await acquire("n2")];
    await act("n1", (mutex) => mutex[Symbol.asyncDispose]());
    calls.push(await acquire("n1"));
    t.is(statesOf(calls), "holding,StoppedError,holding,StoppedError");
    t.deepEqual([calls[0].held.signal.reason.name, world.failures], ["StoppedError", []]);
  });
}

test("token ring: after a holder was expelled, the next caller on its node gets the lock, and keeps it", async (t) => {
  const { world, acquire, act } = await scene("token-ring");
  const [expelled, next] = [await acquire("n1"), await acquire("n1")];
  const heal = world.partition(["n1"], ["n2", "n3"]);
  const other = await acquire("n2", 3_000);
  heal();
  await act("n2", () => other.held[Symbol.dispose]());
  await world.runFor(2_000);
  await act("n1", () => expelled.held[Symbol.dispose]());
  t.deepEqual(
    [expelled.held.signal.aborted, next.is, (await acquire("n3")).is],
    [true, "holding", "waiting"],
  );
});

test("a node must be one of the nodes", (t) =>
  t.throwsAsync(createMutex({ id: "a", clock: {} }, { nodes: ["b"] }), {
    message: /does not include this node/,
  }));

test("ricart-agrawala: a lock that is opened again does not let in a second holder, and works after a restart", async (t) => {
  const start = async (host, nodes) => {
    const open = () => createMutex(host, { algorithm: "ricart-agrawala", nodes });
    return { open, mutex: await open() };
  };
  const world = new World({ seed: 1, nodes: 3, start });
  const use = async ({ mutex }) => (await mutex.acquire())[Symbol.dispose]();
  for (let i = 0; i < 5; i++) await world.call("n1", use);
  const holders = [];
  const ask = (id) => {
    world.on(id, ({ mutex }) => void mutex.acquire().then((held) => holders.push({ id, held })));
    return world.runFor(100);
  };
  // n1 gets the consent of n2. Then n2 forgets that, and makes a request with an earlier time.
  world.pause("n3");
  await ask("n1");
  await world.call("n2", async (node) => {
    await node.mutex[Symbol.asyncDispose]();
    node.mutex = await node.open();
  });
  await ask("n2");
  world.resume("n3");
  for (const count of [1, 2]) {
    await world.runFor(2_000);
    t.is(holders.length, count);
    world.on(holders.at(-1).id, () => holders.at(-1).held[Symbol.dispose]());
  }
  world.crash("n2");
  world.start("n2");
  await world.call("n2", use);
});

test("acquire refuses an argument that it would ignore, and takes no lock", async (t) => {
  t.plan(4);
  const { act } = await scene("ricart-agrawala");
  const work = (): void => t.fail("acquire calls no function");
  for (const [args, message] of [
    [[{}, work], /never calls a function/],
    [[work], /never calls a function/],
    [[5_000], /{ timeoutMs, signal }/],
    [[{ timeout: 5_000 }], /no option "timeout"/],
  ])
    await act("n1", async (mutex) => {
      const error = await mutex.acquire(...args).catch((error) => error);
      await (await mutex.acquire({ timeoutMs: 5_000 })).close();
      t.regex(`${error.message}`, message);
    });
});

for (const algorithm of ["token-ring", "maekawa", "ricart-agrawala"] as const)
  test(`${algorithm}: a node with a wrong list stops the lock until it is corrected, or lost by a ring`, async (t) => {
    let extra = ["n4"];
    const world = new World({
      seed: 1,
      nodes: 3,
      start: (host, nodes) =>
        createMutex(host, {
          nodes: host.id === "n3" ? [...nodes, ...extra] : nodes,
          algorithm,
          lostAfterMs: 1_000,
        }),
    });
    const tryAfter = async (ms: number) => {
      await world.runFor(ms);
      return world.call("n1", (mutex) =>
        mutex.acquire().then(
          (held) => held[Symbol.dispose]() ?? "acquired",
          ({ name }) => name,
        ),
      );
    };
    t.is(await tryAfter(3_000), "OptionError");
    world.crash("n3");
    t.is(await tryAfter(300), "OptionError");
    t.is(await tryAfter(2_000), algorithm === "token-ring" ? "acquired" : "OptionError");
    extra = [];
    world.start("n3");
    t.is(await tryAfter(1_000), "acquired");
  });
