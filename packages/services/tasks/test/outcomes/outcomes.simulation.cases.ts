// The callers of `run` and `result` take the outcome from the command that ends their job.
import { sleep } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createTasks, leastLoaded, TaskTimeoutError } from "../../src/index.ts";
import { start } from "../support/client-world.ts";

const quiet = { onError() {}, concurrency: 100 };
const echo = ({ input, progress }) => {
  if (input === "a") progress("half");
  if (input === "fail") throw new Error("declined");
  return input?.bytes ? "x".repeat(input.bytes) : input;
};

/** Starts a call, and notes its output or the name of its error. */
function begin(world, at, act) {
  const call = {};
  world.on(
    at,
    (node) =>
      void act(node)
        .catch(({ name }) => name)
        .then((end) => Object.assign(call, { end })),
  );
  return call;
}

for (const [who, at] of [
  ["node", "n1"],
  ["client", "n2"],
]) {
  test(`a ${who}'s run takes two log entries, and learns of a failure as quickly as of a success`, async (t) => {
    const { world, ask } = await start();
    await ask("n3", ({ tasks }) => tasks.work("job", echo, quiet));
    const { machine } = world.node("n1").queues;
    const [applied, apply] = [[], machine.apply.bind(machine)];
    machine.apply = (command, position) => applied.push(command.type) && apply(command, position);
    const measure = async (input) => {
      applied.length = 0;
      const { end, ms } = await ask(at, async ({ tasks, host: { clock } }) => {
        const began = clock.now();
        const end = await tasks.run("job", input).catch(({ cause }) => cause.message);
        return { end, ms: clock.now() - began };
      });
      await world.runFor(50);
      return { end, entries: applied.filter((type) => type !== "renew").join(), isQuick: ms < 30 };
    };
    for (const settings of [{ attemptsMax: 1 }, { keepMs: 0, deadLetters: null }]) {
      await ask(at, ({ tasks }) => tasks.configure("job", settings));
      await measure("first");
      t.deepEqual(await measure("fine"), { end: "fine", entries: "put,settle", isQuick: true });
      t.deepEqual(await measure("fail"), { end: "declined", entries: "put,settle", isQuick: true });
    }
  });

  test(`a ${who}'s jobs keep their order and arguments, in a new queue and in a known one`, async (t) => {
    const { ask } = await start();
    const { signal } = new AbortController();
    await ask(at, async ({ tasks }) => {
      for (const round of ["new", "known"]) {
        const [input, options] = [{}, { key: "k" }];
        const ids = await Promise.all(
          [{}, { timeoutMs: 9_000 }, {}, { signal }, {}].map((wait, n) => {
            input.n = n;
            Object.assign(options, { id: round + n, timeoutMs: undefined, signal: undefined }, wait);
            return tasks.add("job", input, options);
          }),
        );
        const jobs = await Promise.all(ids.sort((a, b) => a - b).map((id) => tasks.get(id)));
        t.deepEqual(
          jobs.map((job) => job.input.n),
          [0, 1, 2, 3, 4],
          round,
        );
      }
    });
  });

  test(`with keepMs 0, a ${who} gets large outputs, shares an id, and continues after a timeout [slow]`, async (t) => {
    const { world, ask } = await start();
    await ask("n3", ({ tasks }) => tasks.work("job", echo, quiet));
    await ask(at, async ({ tasks }) => {
      await tasks.configure("job", { keepMs: 0 });
      t.is((await tasks.run("job", { bytes: 1_000_000 })).length, 1_000_000);
      for (const bytes of [1_048_560, 2_000_000])
        t.true(await tasks.run("job", { bytes }).catch(({ isDone }) => isDone));
      const once = (input) => tasks.run("job", input, { id: "once" });
      t.deepEqual([...(await Promise.all([once(1), once(2)])), await once(3)], [1, 1, 1]);
      const timeout = { instanceOf: TaskTimeoutError, name: "TimeoutError", message: /^Job \d+ of job / };
      const { id } = await t.throwsAsync(tasks.run("job", "late", { delayMs: 900, timeoutMs: 200 }), timeout);
      t.like(await t.throwsAsync(tasks.result(id, { timeoutMs: 200 }), timeout), { id });
      t.deepEqual(
        [await tasks.result(id), await tasks.get(id), (await tasks.search()).tasks],
        ["late", null, []],
      );
      t.is(await tasks.result(await tasks.add("job", "added", { delayMs: 200 })), "added");
      await t.throwsAsync(tasks.run("idle", 1, { ttlMs: 100, keepMs: 0 }), { message: /expired/ });
    });
    const { machine, watchers } = world.node("n1").queues;
    t.is(watchers.listeners.byId.size, 0);
    machine.apply({ type: "tick" }, { index: 1e6, time: machine.state.time + 320_000 });
    t.is(machine.state.history.archive.blobs.bytes, 0);
  });
}

for (const settings of [{}, { keepMs: 0, deadLetters: null }, { keepMax: 1 }])
  test(`outcomes survive a failover and a snapshot with ${JSON.stringify(settings)}`, async (t) => {
    const { world, nodes, ask, leader } = await start({ voters: 3, clients: 1 });
    await ask("n4", ({ tasks }) => tasks.configure("job", { attemptsMax: 1, ...settings }));
    await leader();
    const gateway = world.node("n4").link.node;
    const others = nodes.filter((id) => id !== gateway);
    const heard = [];
    const onProgress = (progress) => heard.push(progress);
    const [remote, local] = ["n4", gateway].map((at) =>
      ["a", "fail", "b"].map((input) =>
        begin(world, at, ({ tasks }) => tasks.run("job", input, { onProgress })),
      ),
    );
    await world.runFor(500);
    const heal = world.partition(["n4"], [gateway], others);
    await ask(others[0], ({ tasks }) => tasks.work("job", echo, quiet));
    const { machine } = world.node(others[0]).queues;
    await world.until(() => machine.state.queues.get("job").bytes === 0, 20_000);
    t.false([...remote, ...local].some((call) => "end" in call));
    const wanted = [{ end: "a" }, { end: "TaskFailedError" }, { end: "b" }];
    const chunks = [...machine.snapshot()];
    await ask(gateway, ({ queues }) => queues.machine.restore(chunks));
    await world.runFor(1);
    t.deepEqual(local, wanted);
    world.crash(gateway);
    heal();
    await world.until(() => remote.every((call) => "end" in call), 30_000);
    t.deepEqual(remote, wanted);
    t.deepEqual(heard, ["half", "half"]);
  });

test("a token that may only add gets its own outputs, and none that the history hides from it", async (t) => {
  const adder = [
    { service: "queues", right: "read", prefix: "job" },
    { service: "queuesadd", right: "write", prefix: "job" },
  ];
  const { world, ask, messages } = await start({ scopes: { n2: adder, n3: adder }, assign: leastLoaded });
  await ask("n1", ({ tasks }) => tasks.configure("job", { keepMs: 0 }));
  const own = begin(world, "n2", ({ tasks }) => tasks.run("job", "secret", { id: "x" }));
  await world.runFor(200);
  const [{ id }] = await messages("job");
  const other = begin(world, "n3", ({ tasks }) => tasks.result(id));
  await world.runFor(200);
  await ask("n1", ({ tasks }) => tasks.work("job", echo));
  await world.until(() => own.end && other.end, 10_000);
  t.deepEqual([own.end, other.end], ["secret", "TaskNotFoundError"]);
  const bill = await ask("n1", ({ tasks }) => tasks.add("bill", 1));
  await ask("n3", async ({ tasks, queues }) => {
    await t.throwsAsync(tasks.run("job", 1, { id: "x" }), { name: "TaskFailedError" });
    const followed = new Promise((onOutcome, onError) =>
      queues.outcomes.follow(bill, { onOutcome, onError }),
    );
    await t.throwsAsync(followed, { code: "COTERIE_ACCESS_DENIED" });
  });
});

test("the runs of a client share one poll, and make no calls while they wait [slow]", async (t) => {
  const { world, ask } = await start({ clients: 1 });
  const { link } = world.node("n2");
  const inputs = Array.from({ length: 300 }, (_, i) => i);
  const all = begin(world, "n2", ({ tasks }) => Promise.all(inputs.map((i) => tasks.run("job", i))));
  await world.runFor(3_000);
  const [calls, call] = [[], link.call.bind(link)];
  link.call = (method, ...rest) => calls.push(method) && call(method, ...rest);
  await world.runFor(3_000);
  await ask("n1", ({ tasks }) => tasks.work("job", echo, quiet));
  await world.until(() => all.end, 60_000);
  t.deepEqual(all.end, inputs);
  t.true(calls.length < inputs.length / 20, calls.join());
  await ask("n2", ({ tasks }) => tasks.run("job", 0));
  await world.runFor(100);
  calls.length = 0;
  await ask("n2", ({ tasks, host }) => tasks.run("job", 1).then(() => sleep(host.clock, 10)));
  t.deepEqual(calls, ["queues.propose", "queues.outcomes"]);
});

test("a caller learns that its job has left for another cluster, or has failed into a queue there", async (t) => {
  const places = {
    n1: { cluster: "paris", clusters: { tokyo: { nodes: ["n2"] } } },
    n2: { cluster: "tokyo", clusters: { paris: { nodes: ["n1"] } } },
  };
  const open = async (host) =>
    createTasks(host, await createQueues(host, { log: createRaft, voters: [host.id], ...places[host.id] }));
  const world = new World({ seed: "clusters", nodes: 2, start: open });
  await world.runFor(3_000);
  await world.call(
    "n1",
    async (tasks) => {
      await t.throwsAsync(tasks.run("job@tokyo", 1), { name: "TaskFailedError", message: /another cluster/ });
      await tasks.configure("job", { attemptsMax: 1, deadLetters: "dead@tokyo" });
      await tasks.work("job", echo, quiet);
      t.is(await tasks.run("job@paris", "here"), "here");
      await t.throwsAsync(tasks.run("job", "fail"), { message: /declined/ });
    },
    5_000,
  );
});

/** The log entries of ten rounds of 64 calls, which begin after `afterMs`. */
async function entriesOfRounds(afterMs) {
  const { world, ask } = await start({ voters: 3, clients: 3 });
  await world.runFor(afterMs);
  for (const id of ["n4", "n5", "n6"])
    await ask(id, async ({ tasks }) => void (await tasks.work("job", () => 1, { concurrency: 64 })));
  const entries = () => world.node("n1").queues.log.status().lastIndex;
  const run = (rounds) =>
    ask("n4", ({ tasks }) =>
      Promise.all(
        Array.from({ length: 64 }, async () => {
          for (let i = 0; i < rounds; i++) await tasks.run("job", i);
        }),
      ),
    );
  await run(5);
  const before = entries();
  await run(10);
  return entries() - before;
}

test.serial("a client's batches do not fall apart if three workers share them [slow]", async (t) => {
  const counts = [];
  // The count depends on the phase of the leader's timers, so the median decides.
  for (const afterMs of [274, 411, 548]) counts.push(await entriesOfRounds(afterMs));
  // A round needs one entry for its puts, and one for each worker. The callers may stay in two groups.
  t.true(counts.toSorted((a, b) => a - b)[1] <= 10 * 8, `${counts} entries`);
});
