import { sleep } from "@coterie/host";
import { World } from "@coterie/simulation";
import { KeyReusedError, PositionLostError, RefusedError, stateMachine } from "@coterie/state-machine";
import test from "ava";
import { connectGroup, createRaft, DivergedError, readLog, serveGroup } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];
const counting = stateMachine({
  initial: { total: 0 },
  check: (_, { add }) => (add < 0 ? "negative" : undefined),
  apply(state, { add }, _at, emit) {
    state.total += add;
    emit(state.total);
    return state.total;
  },
  query(state, query) {
    if (query === "throw") throw new Error("no such query");
    return state.total;
  },
});

/** Three voters, a client on n4 that was told only of n1, and n5, which can be added. */
async function cluster(limits = {}, sessions = {}, network = {}) {
  const log = (host, options) => createRaft(host, { ...options, sessions });
  const world = new World({
    seed: 1,
    nodes: 5,
    network,
    start: (host) =>
      host.id === "n4"
        ? connectGroup(host, { group: "count", members: ["n1"], stateMachine: counting })
        : serveGroup(host, {
            group: "count",
            voters: host.id === "n5" ? [] : voters,
            stateMachine: counting,
            log,
            ...limits,
          }),
  });
  const call = (act) => world.call("n4", act);
  await call((client) => client.read(null));
  const leader = () => voters.find((id) => world.node(id)?.member.status().role === "leader");
  return { world, call, leader };
}

test("service: a key has one outcome through members and clients", async (t) => {
  const { world, call } = await cluster();
  t.is(await call((client) => client.propose({ add: 5 }, { key: "a" })), 5);
  t.is(await world.call("n2", (group) => group.propose({ add: 5 }, { key: "a" })), 5);
  await t.throwsAsync(
    call((client) => client.propose({ add: 6 }, { key: "a" })),
    { instanceOf: KeyReusedError },
  );
  t.like(
    await t.throwsAsync(
      call((client) => client.propose({ add: -1 })),
      { instanceOf: RefusedError },
    ),
    {
      reason: "negative",
      mayCommit: false,
    },
  );
  await t.throwsAsync(
    call((client) => client.read("throw")),
    { message: "no such query" },
  );
  const records = await world.call("n1", () =>
    Array.fromAsync(readLog(world.host("n1").disk, { group: "count" })),
  );
  t.like(
    records.find(({ kind }) => kind === "service"),
    { op: "apply", commands: [{ add: 5 }], key: "a" },
  );
});

test("service: a command whose answer is lost goes to another member, and is applied once", async (t) => {
  const { world, call, leader } = await cluster();
  await call((client) => client.propose({ add: 1 }));
  world.cut([[leader(), "n4"]]);
  t.is(await call((client) => client.propose({ add: 10 })), 11);
  const began = world.now;
  for (let i = 0; i < 5; i++) await call((client) => client.propose({ add: 100 }));
  t.true(world.now - began < 1_000, "the client stays away from the silent leader");
  t.is(await call((client) => client.read(null)), 511);
});

test("service: mayCommit is false only if no attempt can have arrived", async (t) => {
  const { world, call } = await cluster();
  const heal = world.partition(["n4"], voters);
  const fail = () =>
    t.throwsAsync(
      call((client) => client.propose({ add: 1 }, { timeoutMs: 3_000 })),
      { name: "TimeoutError" },
    );
  t.false((await fail()).mayCommit, "it has no session yet");
  heal();
  await call((client) => client.propose({ add: 1 }));
  world.cut(voters.map((id) => [id, "n4"]));
  t.true((await fail()).mayCommit);
  t.is(await world.call("n1", (group) => group.read(null)), 2);
});

test("service: a client replaces an expired session, but never repeats a command in doubt in a new one", async (t) => {
  const { world, call } = await cluster({}, { sessionsMax: 1 });
  const displace = () => world.call("n1", (group) => group.propose({ add: 0 }));
  await call((client) => client.propose({ add: 1 }));
  await displace();
  t.is(await call((client) => client.propose({ add: 1 })), 2);
  const heal = world.cut(voters.map((id) => [id, "n4"]));
  let failed: Promise<Error> | undefined;
  world.on("n4", (client) => (failed = client.propose({ add: 10 }).catch((error) => error)));
  await world.runFor(100);
  await displace();
  await world.runFor(1_000);
  heal();
  t.true((await call(() => failed)).mayCommit);
  t.is(await call((client) => client.read(null)), 12);
});

test("service: a restarted client finds the group after its given member has left", async (t) => {
  const { world, call } = await cluster();
  await world.call("n2", ({ member }) => member.addVoter("n5").then(() => member.removeVoter("n1")));
  t.is(await call((client) => client.propose({ add: 1 })), 1);
  await world.runFor(100);
  for (const id of ["n1", "n4"]) world.crash(id, "process");
  world.start("n4");
  t.is(await call((client) => client.propose({ add: 1 })), 2);
});

test("service: the feed continues through a failover, and tells a consumer that it has fallen behind", async (t) => {
  const { world, call, leader } = await cluster({ eventsMax: 4 });
  const seen = [];
  world.on("n4", async (client) => {
    for await (const change of client.changes()) if (seen.push(change) === 3) break;
  });
  await call((client) => client.propose({ add: 1 }));
  world.crash(leader(), "power");
  for (const add of [1, 1]) await call((client) => client.propose({ add }));
  await world.runFor(10_000);
  t.deepEqual(
    seen.map(({ event }) => event),
    [1, 2, 3],
  );
  for (let i = 0; i < 6; i++) await call((client) => client.propose({ add: 1 }));
  const next = (after) =>
    call(async (client) => (await client.changes({ after })[Symbol.asyncIterator]().next()).value.event);
  await t.throwsAsync(next(seen[2].position), { instanceOf: PositionLostError });
  const { answer, position } = await call((client) => client.readAt(null));
  await call((client) => client.propose({ add: 1 }));
  t.deepEqual([answer, await next(position)], [9, 10]);
  await t.throwsAsync(next("other/1/1/1"), { name: "OptionError" });
});

test("service: closing and aborting end open calls, and limits arrive as their own errors", async (t) => {
  const { world, call } = await cluster({ keysMax: 1 });
  await call((client) => client.propose({ add: 1 }, { key: "a" }));
  await t.throwsAsync(
    call((client) => client.propose({ add: 1 }, { key: "b" })),
    { name: "BusyError" },
  );
  const large = { add: 1, filling: new Uint8Array(2 ** 20) };
  await t.throwsAsync(
    call((client) => client.propose(large)),
    { name: "CommandTooLargeError" },
  );
  world.partition(["n4"], voters);
  const endings = await call(async (client) => {
    const stop = new AbortController();
    const calls = [client.read(null, stop), client.propose({ add: 1 }), Array.fromAsync(client.changes())];
    const ended = Promise.all(calls.map((one) => one.catch((error) => [error.name, error.mayCommit])));
    await sleep(world.host("n4").clock, 100);
    stop.abort();
    await client.close();
    return ended;
  });
  t.deepEqual(endings, [
    ["AbortError", undefined],
    ["StoppedError", true],
    ["StoppedError", false],
  ]);
});

test("service: a client that has been idle for hours writes through a failover", async (t) => {
  const { world, call, leader } = await cluster({}, { sessionTimeoutMs: 1_000 });
  await call((client) => client.propose({ add: 1 }));
  await world.runFor(2_000);
  // Only the client's clock needs to see the hours.
  world.drift("n4", 4e9);
  await world.runFor(1_000);
  world.drift("n4", 0);
  world.crash(leader(), "power");
  t.is(await call((client) => client.propose({ add: 1 })), 2);
});

test("service: a refused command has no effect, even if the network duplicates it", async (t) => {
  const { world, call } = await cluster(
    { log: (host, options) => createRaft(host, { ...options, pendingMax: 6 }) },
    {},
    { duplicate: 0.5, reorder: 0.2, delay: { minMs: 0.2, meanMs: 3 } },
  );
  await call((client) => client.propose({ add: 0 }));
  let applied = 0;
  const add = async (client) => {
    for (let i = 0; i < 20; i++) {
      const error = await client.propose({ add: 1 }).catch((error) => error);
      if (error.mayCommit !== false) applied++;
    }
  };
  await call((client) => Promise.all(Array.from({ length: 16 }, () => add(client))));
  await world.runFor(2_000);
  t.true(applied < 320);
  t.is(await call((client) => client.read(null)), applied);
});

test("service: a new release's command is refused until all replicas know it, whichever of them gets it", async (t) => {
  const upgraded = new Set(["n4"]);
  const next = stateMachine({
    ...counting.definition,
    version: 1,
    versionOf: ({ isNew }) => Number(isNew === true),
  });
  const world = new World({
    seed: 1,
    nodes: 4,
    start(host) {
      const options = { group: "count", stateMachine: upgraded.has(host.id) ? next : counting };
      return host.id === "n4"
        ? connectGroup(host, { ...options, members: voters })
        : serveGroup(host, { ...options, voters, log: createRaft });
    },
  });
  const propose = () => world.call("n4", (client) => client.propose({ add: 1, isNew: true }));
  for (const id of voters) {
    await world.call("n4", (client) => client.propose({ add: 0 }));
    await t.throwsAsync(propose(), { name: "MembersBehindError" });
    upgraded.add(id);
    world.crash(id, "process");
    world.start(id);
    await world.runFor(5_000);
  }
  t.is(await propose(), 1);
});

test("service: a client does not return to a diverged leader, and learns when all members have diverged", async (t) => {
  const { world, call, leader } = await cluster();
  let refusals = 0;
  const diverge = (id) => {
    world.node(id).member.read = async () => {
      refusals++;
      throw new DivergedError("count", 1, [], "Call chooseState.");
    };
  };
  const read = (timeoutMs) => call((client) => client.read(null, { timeoutMs }));
  diverge(leader());
  for (let i = 0; i < 5; i++) t.is(await read(), 0);
  t.is(refusals, 1);
  voters.forEach(diverge);
  await t.throwsAsync(read(), { name: "MemberRefusedError", message: "Call chooseState." });
  t.is(refusals, 4);
  world.crash(voters.find((id) => id !== leader()));
  await t.throwsAsync(read(3_000), { name: "TimeoutError", message: /Call chooseState/ });
});
