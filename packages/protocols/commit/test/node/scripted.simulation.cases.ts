// Nodes whose participants hang or fail at a step that the test chooses.
import { deepEqual } from "node:assert/strict";
import { withHost } from "@coterie/host";
import { collectionSizes, World } from "@coterie/simulation";
import { sleep, started } from "@coterie/simulation/test/waiting";
import test from "ava";
import { ConflictError, createCoordinator, LostError, via } from "../../src/index.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";

const session = (perform) => perform;
const at = (node, name = "a") => ({ node, name, session });
const never = () => new Promise(() => {});
const fails = () => Promise.reject(new Error("down"));

/** Each node has the participants a and b. `script["n2/a commit"]` lists what the next calls of that method do first. */
async function cluster(nodes, options = {}, script = {}) {
  const [calls, events, prepared] = [[], [], new Map()];
  const start = async (host) => {
    const participants = ["a", "b"].map((name) => {
      const site = `${host.id}/${name}`;
      if (!prepared.has(site)) prepared.set(site, new Set());
      const own = prepared.get(site);
      const methods = {
        recover: () => [...own].map((transaction) => ({ transaction })),
        perform: (transaction) => transaction,
        prepare: (transaction) => own.add(transaction) && "yes",
        commit: (transaction) => void own.delete(transaction),
        abort: (transaction) => void own.delete(transaction),
        commitAlone() {},
      };
      const scripted = Object.entries(methods).map(([method, act]) => [
        method,
        async (...args) => {
          const result = await script[`${site} ${method}`]?.shift()?.(host, ...args);
          if (method !== "recover") calls.push(`${site} ${method}`);
          return result ?? act(...args);
        },
      ]);
      return { name, session, ...Object.fromEntries(scripted) };
    });
    const coordinator = await createCoordinator(Object.assign(host, { warn() {} }), {
      participants,
      ...options,
    });
    for (const name of ["ended", "trouble", "damage"])
      coordinator.on(name, (event) => events.push(`${host.id} ${name} ${event.status ?? event.participant}`));
    return { coordinator, host };
  };
  const world = new World({ seed: 1, nodes, start });
  await started(world);
  const run = (work, limits, id = "n1") =>
    world.call(id, ({ coordinator }) => coordinator.transaction(work, limits));
  /** Checks that nothing is left, and returns the calls that have not been returned yet. */
  const rest = async () => {
    await world.runFor(5_000);
    for (const id of world.ids) {
      const { open, in_doubt } = world.node(id).coordinator.metrics();
      deepEqual([open, in_doubt], [0, 0], id);
    }
    deepEqual([world.failures, [...prepared.values()].flatMap((own) => [...own])], [[], []]);
    return calls
      .splice(0)
      .filter((call) => !/perform|prepare/.test(call))
      .sort();
  };
  const restart = async (id) => {
    world.crash(id, "power");
    world.start(id);
    await started(world);
  };
  return { world, prepared, calls, events, script, run, rest, restart };
}

const using =
  (...targets) =>
  (tx) =>
    Promise.all(targets.map((target) => tx.on(target)(0)));

test("a step that fails is repeated and reported, and a failed one-phase commit is followed by an abort", async (t) => {
  const { run, rest, script, events, prepared } = await cluster(1);
  const both = using(at("n1"), at("n1", "b"));
  script["n1/a commit"] = [fails, fails];
  t.like(await run(both), { status: "committed", unfinished: [] });
  t.deepEqual(events.splice(0), ["n1 trouble a", "n1 trouble a", "n1 ended committed"]);
  script["n1/a commit"] = [
    (_, id) => prepared.get("n1/a").delete(id) && Promise.reject(new LostError(id, "a")),
  ];
  t.like(await run(both), { status: "committed", heuristic: [{ name: "a" }] });
  t.deepEqual(events.splice(0), ["n1 damage a", "n1 ended committed"]);
  await run(using(at("n1")));
  t.deepEqual(await rest(), ["n1/a commit", "n1/a commitAlone", "n1/b commit", "n1/b commit"]);
  Object.assign(script, { "n1/a commitAlone": [fails], "n1/a abort": [fails] });
  t.like(await run(using(at("n1"))), { status: "aborted", reason: "refused", error: { message: "down" } });
  t.deepEqual(await rest(), ["n1/a abort"]);
});

test("a participant gets no work until it has recovered, and its error is the cause", async (t) => {
  const { run, rest, calls } = await cluster(1, {}, { "n1/a recover": [fails, fails] });
  t.like(await run(using(at("n1"))), {
    status: "aborted",
    error: { name: "UnavailableError", cause: { message: "down" } },
  });
  t.deepEqual([calls, await rest()], [[], []]);
  t.like(await run(using(at("n1"))), { status: "committed" });
});

test("a caller that stops waiting during a one-phase commit is not told of an abort", async (t) => {
  const { run, rest, script, events } = await cluster(1);
  script["n1/a commitAlone"] = [(host) => sleep(host, 2_000)];
  t.like(await run(using(at("n1")), { timeoutMs: 100 }), { status: "in-doubt" });
  t.deepEqual([await rest(), events], [["n1/a commitAlone"], ["n1 ended committed"]]);
});

test("a node that closes ends its calls, aborts only work that is not prepared, and can be opened again", async (t) => {
  const { world, script, calls } = await cluster(1, { transactionsMax: 2 });
  Object.assign(script, { "n1/b commit": [never], "n1/a commit": [never] });
  await world.call("n1", async ({ coordinator, host }) => {
    const decided = coordinator.transaction(using(at("n1"), at("n1", "b")), { key: "k" });
    let late = null;
    const working = coordinator.transaction((tx) => {
      late = tx;
      return using(at("n1"))(tx).then(never);
    });
    await sleep(host, 100);
    await t.throwsAsync(coordinator.transaction(never), { name: "BusyError" });
    calls.length = 0;
    await coordinator[Symbol.asyncDispose]();
    t.like(
      [await decided, await working],
      [
        { status: "committed", unfinished: { length: 2 } },
        { status: "aborted", reason: "stopped" },
      ],
    );
    await t.throwsAsync(late.on(at("n1"))(0), { name: "EndedError" });
    await t.throwsAsync(coordinator.transaction(never), { name: "StoppedError" });
    t.deepEqual(calls, ["n1/a abort"]);
    const again = await createCoordinator(host);
    t.like(await again.transaction(never, { key: "k" }), { status: "committed", unfinished: { length: 2 } });
  });
});

test("a key commits once, also without changes, at one local participant, or with a caller that has stopped waiting", async (t) => {
  const { world, run, restart, script } = await cluster(3, {
    termination: "paxos",
    acceptors: ["n1", "n2", "n3"],
  });
  script["n1/b prepare"] = [() => "read-only"];
  const works = {
    none: using(),
    reading: using(at("n1", "b")),
    local: using(at("n1")),
    far: using(at("n2"), at("n3")),
  };
  const ids = {};
  for (const [key, work] of Object.entries(works)) ids[key] = (await run(work, { key })).transaction;
  const abort = new AbortController();
  world.points.trap("n1", "commit:before-persist", 1, () => queueMicrotask(() => abort.abort()));
  const unsure = await run(works.far, { key: "unsure", signal: abort.signal });
  t.is(unsure.status, "in-doubt");
  await world.runFor(100);
  await restart("n1");
  for (const [key, transaction] of Object.entries({ ...ids, unsure: unsure.transaction }))
    t.like(await run(never, { key }), { status: "committed", transaction });
});

test("a node uses no id again after a restart, and a retry keeps the age of its first attempt", async (t) => {
  const { run, restart, script } = await cluster(1);
  const ids = [];
  const work = (tx) => ids.push(tx.id.split(":")) && using(at("n1"))(tx);
  script["n1/a perform"] = [(host) => sleep(host, 50).then(() => Promise.reject(new ConflictError("a")))];
  await run(work, { attemptsMax: 2 });
  await restart("n1");
  await run(work);
  t.deepEqual([ids[1][2], ids[2][1], new Set(ids.map((parts) => parts[3])).size], [ids[0][2], ids[0][1], 3]);
});

test("a transaction fails at its next operation after a participant's restart, and an orphan is aborted at its time limit", async (t) => {
  const { world, run, rest, restart, calls } = await cluster(2);
  for (const more of [using(at("n2")), using()]) {
    const paused = Promise.withResolvers();
    let [outcome, isSeen] = [undefined, false];
    world.on("n1", async ({ coordinator }) => {
      outcome = await coordinator.transaction(async (tx) => {
        await using(at("n2"))(tx);
        await paused.promise;
        isSeen = (await more(tx)).length > 0;
      });
    });
    await world.runFor(100);
    await restart("n2");
    world.on("n1", () => paused.resolve());
    await world.runFor(5_000);
    t.deepEqual([outcome.status, isSeen, (await rest()).includes("n2/a commit")], ["aborted", false, false]);
  }
  world.on(
    "n1",
    ({ coordinator }) =>
      void coordinator.transaction((tx) => using(at("n2"))(tx).then(never), { timeoutMs: 30_000 }),
  );
  await world.runFor(100);
  await restart("n1");
  await world.runFor(29_000);
  t.deepEqual([calls.includes("n2/a abort"), await rest()], [false, ["n2/a abort"]]);
  t.like(await run(using(at("n2"))), { status: "committed" });
});

test("an operation whose answer is slow is carried out once", async (t) => {
  const { run, script, calls } = await cluster(2);
  script["n2/a perform"] = [(host) => sleep(host, 1_000)];
  await run(using(at("n2")));
  t.deepEqual(calls, ["n2/a perform", "n2/a prepare", "n2/a commit"]);
});

test("a subordinate passes on age, conflicts and read-only votes, confirms only finished commits, and keeps nothing", async (t) => {
  const { world, run, rest, script, calls, events, restart } = await cluster(2);
  const work = using(via("n2", at("n2")), via("n2", at("n2", "b")));
  const conflicts = () => Promise.reject(new ConflictError("a"));
  script["n2/a commit"] = [(host) => sleep(host, 1_000)];
  const { transaction, result } = await run(work);
  t.deepEqual(
    [result[0].split(":")[2], result[1], calls.at(-1)],
    [transaction.split(":")[2], result[0], "n2/a commit"],
  );
  await rest();
  for (const step of ["perform", "prepare"]) {
    script[`n2/a ${step}`] = [conflicts];
    t.like(await run(work, { attemptsMax: 1 }), { reason: "conflict" });
    t.deepEqual(await rest(), ["n2/a abort", "n2/b abort"]);
  }
  for (const name of "ab") script[`n2/${name} prepare`] = [() => "read-only"];
  t.like(await run(work), { status: "committed" });
  t.deepEqual(await rest(), []);
  const { coordinator, host } = world.node("n2");
  t.deepEqual(
    Object.keys(collectionSizes(coordinator, [host, host.clock, world])).filter((name) =>
      /^(Subordinate|TaskRunner|Waiting)\./.test(name),
    ),
    [],
  );

  // The subordinate restarts while it commits, and while it waits for the decision.
  for (const [step, ends, wanted] of [
    ["n2/a commit", undefined, "commit"],
    ["n1/a prepare", fails, "abort"],
    ["n1/a prepare", () => {}, "commit"],
  ]) {
    script[step] = [(host) => sleep(host, 1_000).then(ends)];
    world.on("n1", ({ coordinator }) => void coordinator.transaction(using(via("n2", at("n2")), at("n1"))));
    await world.runFor(500);
    await restart("n2");
    t.deepEqual(await rest(), [`n1/a ${wanted}`, `n2/a ${wanted}`]);
  }
  t.deepEqual(
    events.filter((event) => event.startsWith("n2")),
    [],
  );
});

test("members of a quorum that all restart still know of each other, and end the transaction without its coordinator", async (t) => {
  const { world, calls } = await cluster(3, { termination: "quorum" });
  world.crashAt("n1", "commit:send-outcome");
  world.on("n1", ({ coordinator }) => void coordinator.transaction(using(at("n2"), at("n3"))));
  await world.until(() => !world.isUp("n1"), 1_000);
  for (const id of ["n2", "n3"]) {
    world.crash(id, "power");
    world.start(id);
  }
  await world.runFor(5_000);
  t.deepEqual(calls.slice(-2).sort(), ["n2/a commit", "n3/a commit"]);
});

test("options that do not fit together are refused, and so are decisions about transactions that are not in doubt", async (t) => {
  const { world, run } = await cluster(1);
  await world.call("n1", async ({ host, coordinator }) => {
    for (const options of [
      { termination: "paxos" },
      { acceptors: ["n1"] },
      { termination: "paxos", acceptors: ["n1", "n1"] },
      { termination: "replicated" },
      { voters: ["n1"] },
      { log() {} },
      ...["quorum", "skeen-synchronous"].map((termination) => ({
        termination,
        participants: [{ name: "a", shared: true }],
      })),
      { participants: [{ name: "~" }] },
    ])
      await t.throwsAsync(createCoordinator(host, options), { name: "OptionError" });
    await t.throwsAsync(coordinator.decide({ participant: "a", transaction: "x" }, "commit"), {
      message: /not in doubt/,
    });
    await t.throwsAsync(coordinator.decide({ participant: "a", transaction: "x" }, true), {
      message: /commit or abort/,
    });
  });
  await t.throwsAsync(run(never, { key: "x".repeat(1_025) }), { name: "OptionError" });
  await t.throwsAsync(run(never, { signal: AbortSignal.abort(new RangeError()) }), { name: "RangeError" });
});

test("a node that has lost its log reports a question about an earlier transaction, and does not guess", async (t) => {
  const { world, calls } = await cluster(2);
  world.crashAt("n1", "commit:after-persist");
  world.on("n1", ({ coordinator }) => void coordinator.transaction(using(at("n2"))));
  await world.until(() => !world.isUp("n1"), 1_000);
  world.wipe("n1");
  world.start("n1");
  await started(world);
  const questions = [];
  world.node("n1").coordinator.on("unanswerable", ({ participant }) => questions.push(participant));
  await world.runFor(5_000);
  t.deepEqual([questions[0], calls.at(-1)], [{ node: "n2", name: "a" }, "n2/a prepare"]);
});

test("a coordinator can be created after its disk has failed at the first try", async (t) => {
  const start = async (host) => {
    const disk = new Proxy({}, { get: () => fails });
    await t.throwsAsync(createCoordinator(withHost(host, { disk })));
    return createCoordinator(host);
  };
  t.like(
    await new World({ seed: 1, nodes: 1, start }).call("n1", (coordinator) =>
      coordinator.transaction(() => 7),
    ),
    { result: 7 },
  );
});

test("after a restart, an acceptor takes no part in transactions that are older than its stored horizon", async (t) => {
  const { world, restart } = await cluster(2, { termination: "paxos", acceptors: ["n2"] });
  await world.call("n2", async ({ coordinator, host }) => {
    await coordinator[Symbol.asyncDispose]();
    await using log = await CoordinatorLog.open(host, 1);
    await log.append([{ kind: { $case: "horizon", value: Math.floor(host.clock.wall()) + 1_000 } }]);
  });
  await restart("n2");
  const statusOf = ({ coordinator }) =>
    coordinator.transaction(using(at("n2")), { timeoutMs: 2_000 }).then(({ status }) => status);
  t.deepEqual(
    [await world.call("n1", statusOf), await world.call("n1", statusOf)],
    ["in-doubt", "committed"],
  );
});

test("a coordinator that is opened again does not repeat a transaction id, even if the wall clock repeats", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => host });
  const ids = await world.call("n1", async (host) => {
    const clock = { now: () => host.clock.now(), wall: () => 1e12, wake: host.clock.wake.bind(host.clock) };
    const begin = async () => {
      await using coordinator = await createCoordinator(withHost(host, { clock }));
      let id = "";
      await coordinator.transaction(async (tx) => {
        id = tx.id;
      });
      return id;
    };
    return [await begin(), await begin()];
  });
  t.not(ids[0], ids[1]);
});

test("a prepare that throws before it returns a promise is a refusal, and abort follows", async (t) => {
  let aborts = 0;
  const own = {
    name: "own",
    session,
    recover: async () => [],
    async perform() {},
    prepare() {
      throw new Error("no");
    },
    abort: async () => void aborts++,
  };
  const { run, rest } = await cluster(1, { participants: [own] });
  const { reason } = await run((tx) => tx.on(own)("work"));
  await rest();
  t.deepEqual([reason, aborts], ["refused", 1]);
});
