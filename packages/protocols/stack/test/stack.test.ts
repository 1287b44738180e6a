import { once } from "node:events";
import { OptionError, sleep, withHost } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import { openAtomicFile } from "@coterie/storage";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { createStack, MembershipError, NotBegunError } from "../src/index.ts";

const founders = ["n1", "n2", "n3"];

/** Three founders, and n4, which can join. The nodes in `upgraded` run a release with a second part. */
async function cluster() {
  const [upgraded, removed, joining] = [new Set(), new Set(), new Set()];
  const world = new World({
    seed: 1,
    nodes: 4,
    async start(host) {
      const { id } = host;
      if (id === "n4" && !joining.has(id)) return {};
      const listed = joining.has(id) ? [...founders, id] : founders;
      const first = (part) => part.founders("first");
      const second = (part) => part.founders("second");
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries(listed.map((one) => [one, simulatedAddress(one)])),
        founds: !joining.has(id),
        parts: upgraded.has(id) ? { first, second } : { first },
        onRemoved: () => removed.add(id),
      });
    },
  });
  const restart = async (id, how = "kill") => {
    world.crash(id, how);
    world.start(id);
    await world.runFor(1_000);
    await world.call(id, (stack) => stack.join());
    await world.call(id, (stack) => stack.checkReady());
  };
  await world.runFor(1_000);
  for (const id of founders) await world.call(id, (stack) => stack.join());
  return { world, upgraded, removed, joining, restart };
}

test("a new group names the nodes that lack it, and begins with the members of that time", async (t) => {
  const { world, upgraded, joining, restart } = await cluster();
  joining.add("n4");
  await restart("n4");
  for (const id of ["n4", "n1"]) {
    upgraded.add(id);
    await restart(id);
  }
  t.deepEqual(world.node("n4").parts.first, { ids: founders, isFounder: false });
  t.like(
    t.throws(() => world.node("n1").parts.second, { instanceOf: NotBegunError }),
    { code: "STACK_NOT_BEGUN", group: "second", missing: ["n2", "n3"], mayCommit: false },
  );
  for (const id of ["n2", "n3"]) {
    upgraded.add(id);
    await restart(id);
  }
  await world.runFor(1_000);
  for (const id of world.ids) t.deepEqual(world.node(id).parts.second, { ids: world.ids, isFounder: true });
});

test("a founder that meets a refused peer founds nothing until that has ended", async (t) => {
  let obstacle: string | undefined = "n9 is refused.";
  const world = new World({
    seed: 1,
    nodes: 1,
    start: (host) =>
      createStack(withHost(host, { foundingObstacle: () => obstacle }), {
        name: "app",
        rpc: createRpc(host),
        addresses: { n1: simulatedAddress("n1") },
        founds: true,
        parts: { first: (part) => part.founders("first") },
      }),
  });
  await world.runFor(10_000);
  const join = (wait) => world.call("n1", (stack) => stack.join(wait));
  await t.throwsAsync(join({ timeoutMs: 100 }), { message: obstacle });
  t.throws(() => world.node("n1").parts.first, { instanceOf: NotBegunError });
  obstacle = undefined;
  await join();
  t.true(world.node("n1").parts.first.isFounder);
  await t.throwsAsync(join({ timeout: 1 }), { instanceOf: OptionError });
});

test("a node joins or leaves only once a rolled-back synod is dropped", async (t) => {
  const { world, upgraded, joining, restart } = await cluster();
  for (const id of founders) await restart(upgraded.add(id) && id);
  upgraded.clear();
  const message = /group "second".*stack\.drop\("second"\)/;
  await t.throwsAsync(restart(joining.add("n4") && "n4"), { message });
  const call = (method, subject) => world.call("n1", (stack) => stack[method](subject));
  await t.throwsAsync(call("drop", "second"), { message: /while it runs on n1, n2, n3\./ });
  for (const id of founders) await restart(id);
  await t.throwsAsync(call("remove", "n3"), { message });
  t.is(world.node("n1").roster.stateOf("n3"), "member");
  await t.throwsAsync(call("drop", "secnod"), { message: /No group "secnod" has begun.*first, second/ });
  await call("drop", "second");
  await restart("n4");
  await call("remove", "n3");
});

test("an idle node makes one call every three seconds", async (t) => {
  const { world } = await cluster();
  await world.runFor(30_000);
  const before = world.network.counts.sent;
  await world.runFor(60_000);
  // Each call is a request and a response.
  t.is(world.network.counts.sent - before, 3 * 20 * 2);
});

test("a node that was removed while it was down learns it, and cannot join", async (t) => {
  const { world, removed, restart } = await cluster();
  world.crash("n3", "kill");
  await world.call("n1", (stack) => stack.remove("n3"));
  t.deepEqual(world.node("n2").roster.members(), ["n1", "n2"]);
  await t.throwsAsync(restart("n3"), { instanceOf: MembershipError, message: "n3 was removed." });
  for (const call of [(stack) => stack.join({ timeoutMs: Infinity }), (stack) => stack.checkReady()])
    t.like(await t.throwsAsync(world.call("n3", call)), { code: "STACK_MEMBERSHIP", isFinal: true });
  t.deepEqual([...removed], ["n3"]);
});

test("a listener of the roster that is added during a change is not called for that change", async (t) => {
  const { world } = await cluster();
  const { roster } = world.node("n1");
  let [changes, later] = [0, 0];
  roster.onChange(() => changes++ === 0 && roster.onChange(() => later++));
  await world.call("n1", (stack) => stack.remove("n3"));
  t.is(later, changes - 1);
});

test("a removal changes nothing without most members, or for an unknown node", async (t) => {
  const { world } = await cluster();
  const remove = (id) => world.call("n1", (stack) => stack.remove(id));
  await t.throwsAsync(remove("n9"), { message: /no such node\. Its members are n1, n2, n3/ });
  world.crash("n2", "kill");
  await t.throwsAsync(remove("n3"), { message: /Most of the members n1, n2 must answer/ });
  t.deepEqual(world.node("n1").roster.members(), founders);
});

test("wrong options and a repeated name of a group are refused", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => ({ host, rpc: createRpc(host) }) });
  await world.runFor(100);
  const addresses = { n1: simulatedAddress("n1") };
  const same = (part) => part.founders("same");
  for (const [wrong, message] of [
    [{ addresses: { n2: "tcp://127.0.0.1:1" } }, /must include this node/],
    [{ founds: "yes" }, /founds/],
    [{ parts: { one: 1 } }, /map names to functions/],
    [{ parts: { one: same, two: same } }, /has a group "same" already/],
  ]) {
    const open = ({ host, rpc }) =>
      createStack(host, { name: "app", rpc, addresses, founds: true, parts: {}, ...wrong });
    await t.throwsAsync(world.call("n1", open), { instanceOf: OptionError, message });
  }
});

test("a founder passes no voters once it has voted, and a join obeys its timeout", async (t) => {
  const given = [];
  const group = {
    on() {},
    addVoter: async () => {},
    status: () => ({ leader: "n1", voters: ["n1"], learners: [] }),
  };
  let hasSecond = false;
  const world = new World({
    seed: 1,
    nodes: 1,
    start(host) {
      const first = (part) => part.group("first", async (voters) => given.push(voters) && group);
      const second = (part) => part.founders("second").then(() => once(part.signal, "abort"));
      const addresses = { n1: simulatedAddress("n1") };
      const parts = hasSecond ? { first, second } : { first };
      return createStack(host, { name: "app", rpc: createRpc(host), addresses, founds: true, parts });
    },
  });
  await world.runFor(5_000);
  t.deepEqual({ ...world.node("n1").parts }, { first: group });
  hasSecond = true;
  world.crash("n1", "kill");
  world.start("n1");
  await world.runFor(5_000);
  t.deepEqual(given, [["n1"], []]);
  const joined = world.call("n1", (stack) => stack.join({ timeoutMs: 100 }));
  await t.throwsAsync(joined, { message: /Part "second" is still opening/ });
  await world.call("n1", (stack) => stack.close());
});

test("a group without a stored list of founders opens without voters, and is refused if it has never begun", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => ({ host, rpc: createRpc(host) }) });
  await world.runFor(100);
  const addresses = { n1: simulatedAddress("n1") };
  const open = (name, voters) =>
    world.call("n1", async ({ host, rpc }) => {
      await (await openAtomicFile(host.disk, `raft/${name}/journal`)).replace(new Uint8Array(1));
      const part = (one) =>
        one.group(name, async (given) => ({ given, on() {}, status: () => ({ voters }) }));
      await using stack = await createStack(host, {
        name: "app",
        rpc,
        addresses,
        founds: true,
        parts: { part },
      });
      return stack.parts.part.given;
    });
  t.deepEqual([await open("begun", ["n1"]), await open("begun", ["n1"])], [[], []]);
  for (const _ of [1, 2])
    await t.throwsAsync(open("blank", []), { message: /Move the group's folder, such as raft\/blank/ });
});

test("a caller that changes the list of founders does not change the roster", async (t) => {
  const { world } = await cluster();
  const { roster } = world.node("n1");
  roster.founders.reverse();
  t.deepEqual(roster.founders, founders);
});

/** A group that does nothing. */
function fakeGroup(status = {}) {
  const call = async () => {
    if (group.closings > 0) throw new Error("The group is closed.");
  };
  const group = {
    closings: 0,
    on() {},
    addVoter: call,
    removeVoter: call,
    barrier: call,
    status: () => ({ leader: "n1", voters: [...founders, "n4"], learners: [], ...status }),
    [Symbol.dispose]: () => group.closings++,
  };
  return group;
}

const withGroup =
  (name, group = fakeGroup()) =>
  (part) =>
    part.group(name, async () => group);
const base = () => ({ first: withGroup("first") });

/** Starts the founders with `base`. `start` restarts a node with the parts that `release` returns for its host. */
async function program(first = base, founding = founders) {
  const releases = new Map(founders.map((id) => [id, first]));
  // The world lists each text only once.
  const warnings = [];
  const world = new World({
    seed: 1,
    nodes: 4,
    async start(simulated) {
      const host = withHost(simulated, { warn: (text) => warnings.push(`${simulated.id}: ${text}`) });
      if (!releases.has(host.id)) return {};
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries([...founders, host.id].map((id) => [id, simulatedAddress(id)])),
        founds: founding.includes(host.id),
        parts: releases.get(host.id)(host),
      });
    },
  });
  const start = async (id, release) => {
    releases.set(id, release);
    world.crash(id, "kill");
    world.start(id);
    await world.runFor(1_000);
  };
  const join = (id, wait) => world.call(id, (stack) => stack.join(wait));
  const roll = async (release) => {
    for (const id of founders) await start(id, release).then(() => join(id));
    await world.runFor(1_000);
  };
  const warned = (pattern) => warnings.filter((text) => pattern.test(text)).length;
  await world.runFor(1_000);
  return { world, start, join, roll, warned };
}

test("a part that fails after the start stops alone, with its groups and hooks", async (t) => {
  const { world, start, join, roll, warned } = await program();
  const [error, seen] = [new Error("A setting is missing."), {}];
  await roll(({ id }) => ({
    ...base(),
    async second(part) {
      seen[id] = { part, group: await withGroup("second")(part) };
      if (id === "n2") return;
      part.onJoin(() => Promise.reject(error));
      part.onRemove(() => Promise.reject(error));
      // This call rejects once the part has failed.
      void part.founders("third");
      throw error;
    },
  }));
  t.deepEqual(world.failures, []);
  t.is(warned(/Part "second" has failed on n1.*A setting is missing/), 1);
  t.throws(() => world.node("n1").parts.second, { is: error });
  await t.throwsAsync(
    world.call("n1", (stack) => stack.waitFor("second")),
    { is: error },
  );
  t.deepEqual([seen.n1.group.closings, seen.n1.part.signal.aborted], [1, true]);
  t.deepEqual([seen.n2.group.closings, seen.n2.part.peers()], [0, []]);
  await join("n1");
  await world.call("n1", (stack) => stack.checkReady());
  const remove = () => world.call("n1", (stack) => stack.remove("n2"));
  await t.throwsAsync(remove(), { message: /must leave group "second" too, but part "second" has failed/ });
  await start("n2", () => ({ ...base(), second() {} }));
  await world.call("n1", (stack) => stack.drop("second"));
  await remove();
  await world.call("n1", (stack) => stack.close());
  t.is(seen.n1.group.closings, 1);
});

test("a group's leader removes a voter whose removal the group has missed", async (t) => {
  const removed = [];
  const group = { ...fakeGroup(), removeVoter: async (id) => void removed.push(id) };
  const { world } = await program(({ id }) => (id === "n1" ? { first: withGroup("first", group) } : base()));
  await world.call("n2", (stack) => stack.remove("n3"));
  await world.runFor(4_000);
  t.deepEqual([...new Set(removed)], ["n3"]);
});

test("a part that fails while a later one opens fails the start", async (t) => {
  const { world, start } = await program();
  const group = fakeGroup();
  await start("n1", (host) => ({
    first: withGroup("first", group),
    second: (part) =>
      Promise.race([part.founders("second"), sleep(host.clock, 100)]).then(() =>
        Promise.reject(new Error("early")),
      ),
    third: () => sleep(host.clock, 200),
  }));
  t.regex(String(world.failures[0].error), /early/);
  t.is(group.closings, 1);
});

test("close disposes of the results, and then of each group once", async (t) => {
  const { world, start } = await program();
  const [hidden, returned, waiting] = [fakeGroup(), fakeGroup(), fakeGroup()];
  const named = (groups) => () => ({
    hidden: (part) =>
      withGroup("a", groups[0])(part).then(() => ({ [Symbol.dispose]: () => t.is(groups[0].closings, 0) })),
    returned: withGroup("b", groups[1]),
    waiting: (part) =>
      withGroup("c", groups[2])(part).then(() => groups[2] === waiting && part.founders("new")),
  });
  for (const id of ["n2", "n3"]) await start(id, named([fakeGroup(), fakeGroup(), fakeGroup()]));
  await start("n1", named([hidden, returned, waiting]));
  await world.runFor(1_000);
  await world.call("n1", (stack) => stack.close());
  t.deepEqual([hidden.closings, returned.closings, waiting.closings], [1, 1, 1]);
});

test("an empty folder opens its parts in order, and a dead peer delays no start", async (t) => {
  const { world, start } = await program();
  world.crash("n2", "kill");
  for (const id of ["n4", "n1"]) {
    const order = [];
    await start(id, () => ({
      first: (part) => withGroup("first")(part).then(() => order.push("first")),
      second: () => order.push("second"),
    }));
    t.deepEqual(order, ["first", "second"]);
    t.deepEqual({ ...world.node(id).parts }, { first: 1, second: 2 });
  }
});

test("a new part is withheld until its onJoin succeeds, and can be awaited", async (t) => {
  const { world, start, join, warned } = await program();
  let isBroken = true;
  const release = () => ({
    ...base(),
    async second(part) {
      part.onJoin(async () => {
        if (isBroken) throw new Error("No prices.");
        result.isLoaded = true;
      });
      await withGroup("second")(part);
      const result = { isLoaded: false };
      return result;
    },
  });
  const waitFor = (name, wait) => world.call("n1", (stack) => stack.waitFor(name, wait));
  await start("n1", release).then(() => join("n1"));
  t.like(await t.throwsAsync(waitFor("second", { timeoutMs: 100 })), {
    group: "second",
    missing: ["n2", "n3"],
  });
  await t.throwsAsync(waitFor("other"), { instanceOf: OptionError });
  for (const id of ["n2", "n3"]) await start(id, release);
  await world.runFor(5_000);
  t.throws(() => world.node("n1").parts.second, { instanceOf: NotBegunError });
  t.is(warned(/n1: Part "second" has not caught up yet: No prices/), 1);
  await world.call("n1", (stack) => stack.checkReady());
  isBroken = false;
  t.deepEqual(await waitFor("second"), { isLoaded: true });
});

test("a late onJoin gets the limit of join, and may read its own part", async (t) => {
  const { world, start, join } = await program();
  const limits = [];
  const release = ({ id }) => ({
    ...base(),
    async second(part) {
      part.onJoin(async (_, { timeoutMs }) => {
        if (id !== "n1") return;
        limits.push(timeoutMs);
        world.node("n1").parts.second.isLoaded = true;
      });
      await withGroup("second")(part);
      return { isLoaded: false };
    },
  });
  await start("n1", release).then(() => join("n1", { timeoutMs: 120_000 }));
  for (const id of ["n2", "n3"]) await start(id, release);
  t.deepEqual(await world.call("n1", (stack) => stack.waitFor("second")), { isLoaded: true });
  t.deepEqual(limits, [120_000, 120_000]);
});

test("a group is refused after its part's function has returned, and one that was not awaited holds the part back", async (t) => {
  const { world, start } = await program(() => ({ ...base(), late: (part) => part }));
  for (const open of [withGroup("late"), (part) => part.founders("late")])
    await t.throwsAsync(
      world.call("n1", (stack) => open(stack.parts.late)),
      { instanceOf: OptionError, message: /Group "late" cannot open after the function of part "late"/ },
    );
  await start("n1", () => ({ ...base(), unawaited: (part) => void withGroup("unawaited")(part) }));
  t.like(
    t.throws(() => world.node("n1").parts.unawaited),
    { group: "unawaited", missing: ["n2", "n3"] },
  );
});

test("an empty folder does not join without a group whose error its part has caught", async (t) => {
  const { world, start, join } = await program();
  world.crash("n1", "kill");
  world.wipe("n1");
  await start("n1", () => ({
    first: (part) => part.group("first", () => Promise.reject(new Error("no"))).catch(() => {}),
  }));
  await t.throwsAsync(join("n1"), { message: /needs the data of group "first"/ });
});

test("a join without a time limit repeats, logs each new reason, and ends with the stack", async (t) => {
  const reasons = ["one", "one", "two", "one"];
  const { world, join, warned } = await program(() => ({
    only: (part) =>
      part.onJoin(async (_, { timeoutMs }) => {
        t.is(timeoutMs, undefined);
        if (reasons.length > 0) throw new Error(reasons.shift());
      }),
  }));
  await join("n1", { timeoutMs: Infinity });
  t.deepEqual([reasons, warned(/n1 has not joined yet/)], [[], 2]);
  for (const id of ["n2", "n3"]) world.crash(id, "kill");
  const closed = world.call("n1", (stack) =>
    Promise.all([stack.join({ timeoutMs: Infinity }), stack.close()]),
  );
  await t.throwsAsync(closed, { name: "StoppedError" });
});

test("a join without a time limit gives a hook that has timed out more time", async (t) => {
  const limits = [];
  const { join } = await program((host) => ({
    only: (part) =>
      part.onJoin(async (_, { timeoutMs = 10_000 }) => {
        limits.push(timeoutMs);
        await sleep(host.clock, Math.min(timeoutMs, 15_000));
        if (timeoutMs < 15_000) throw new Error("The fetch is slow.");
      }),
  }));
  await join("n1", { timeoutMs: Infinity });
  t.deepEqual(
    limits.map((ms) => Math.round(ms / 1_000)),
    [10, 30],
  );
});

test("a group that begins while an empty folder joins still gets its voters after a restart", async (t) => {
  const { world, start } = await program();
  const [given, added] = [[], Promise.withResolvers()];
  const release = ({ id }) => ({
    first: withGroup("first", { ...fakeGroup(), addVoter: async () => id === "n4" && added.promise }),
    second: (part) =>
      part.group("second", async (voters) => {
        if (id === "n4") given.push(voters);
        return fakeGroup({ leader: null });
      }),
  });
  await start("n4", release);
  let joined: Promise<void> | undefined;
  world.on("n4", (stack) => (joined = stack.join({ timeoutMs: Infinity })));
  await world.runFor(1_000);
  for (const id of founders) await start(id, release);
  added.resolve();
  await world.call("n4", () => joined);
  await start("n4", release);
  t.deepEqual(given, [world.ids, world.ids]);
});
