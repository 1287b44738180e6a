// The stack with real Raft groups that a release adds, rolls back, drops, or changes.
import { withHost } from "@coterie/host";
import { createRaft, createRaftGroups } from "@coterie/raft";
import { simulatedAddress, World } from "@coterie/simulation";
import { createStack, dropGroup } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import test from "ava";

const ids = ["n1", "n2", "n3"];
const counting = (step = 1) =>
  stateMachine({ initial: { count: 0 }, apply: (state) => (state.count += step) });

/** Three nodes whose groups "a" and "b" have each counted once. `next` applies to later starts. */
async function cluster({ isShared = false } = {}) {
  const next = { groups: ["a", "b"], step: 1, options: {}, host: {}, opened() {} };
  const world = new World({
    seed: 1,
    nodes: ids,
    async start(simulated) {
      const host = withHost(simulated, next.host);
      const shared = isShared ? await createRaftGroups(host) : undefined;
      const open = (group) => async (part) => {
        const member = await part.group(group, (voters) => {
          const options = { voters, stateMachine: counting(next.step), ...next.options };
          return shared ? shared.open(group, options) : createRaft(host, { group, ...options });
        });
        next.opened(group, member);
        return member;
      };
      const rpc = createRpc(host);
      const stack = await createStack(host, {
        name: "app",
        rpc,
        addresses: Object.fromEntries(ids.map((id) => [id, simulatedAddress(id)])),
        founds: true,
        parts: Object.fromEntries(next.groups.map((group) => [group, open(group)])),
      });
      return { ...stack, host, rpc };
    },
  });
  async function restart(id, changeFolder) {
    world.crash(id, "process");
    changeFolder?.(id);
    world.start(id);
    await world.runFor(1_000);
  }
  async function ready(id) {
    await world.call(id, (stack) => stack.join({ timeoutMs: Infinity }), 120_000);
    await world.call(id, (stack) => stack.checkReady());
  }
  async function roll(groups, order = ids) {
    next.groups = groups;
    for (const id of order) await restart(id).then(() => ready(id));
  }
  const count = (id, group = "b") =>
    world.call(id, async (stack) => (await stack.waitFor(group)).propose(null));
  const join = (id) => world.call(id, (stack) => stack.join(), 60_000);
  await world.runFor(1_000);
  for (const id of ids) await ready(id);
  for (const group of next.groups) await count("n1", group);
  return { world, next, restart, ready, roll, count, join };
}

for (const how of ["emptied", "restored"])
  test(`a stack's ${how} folder waits for a rolled-back group, until its release returns`, async (t) => {
    const { world, next, restart, ready, roll, count, join } = await cluster();
    const copy = world.backUp("n1");
    await roll(["a"]);
    await restart("n1", (id) => (how === "emptied" ? world.wipe(id) : world.restore(id, copy)));
    await t.throwsAsync(join("n1"), { message: /group "b".*stack\.drop\("b"\)/ });
    next.groups = ["a", "b"];
    await restart("n1");
    await t.throwsAsync(join("n1"), { message: /Group "b".*does not run on n2, n3.*stack\.drop/ });
    await roll(["a", "b"], ["n2", "n3"]);
    await ready("n1");
    world.crash("n2");
    t.is(await count("n1"), 2);
  });

for (const isShared of [false, true])
  test(`a stack's dropped group begins empty, also on a node that was down, ${isShared ? "in a shared journal" : "in its own folder"}`, async (t) => {
    const { world, restart, ready, roll, count } = await cluster({ isShared });
    await roll(["a"]);
    world.crash("n3");
    await world.call("n1", (stack) => stack.drop("b"));
    await world.call("n1", ({ rpc }) => dropGroup(rpc, "b", { name: "app", peers: ["n2"] }));
    await world.runFor(500);
    t.deepEqual(await world.call("n2", ({ host }) => host.disk.list("raft/b/journal")), []);
    await roll(["a", "b"], ["n3", "n1", "n2"]);
    t.is(await count("n3"), 1);
    for (const id of ids) world.crash(id, "power");
    for (const id of ids) await restart(id);
    await ready("n3");
    t.deepEqual([await count("n3"), await count("n3", "a"), world.failures], [2, 2, []]);
  });

test("a stack's node that has opened a dropped group while it was cut off stops once", async (t) => {
  const { world, next, restart, roll, count } = await cluster();
  await roll(["a"]);
  const heal = world.partition(["n3"], ["n1", "n2"]);
  await t.throwsAsync(
    world.call("n3", (stack) => stack.drop("b")),
    { message: /Most of the members/ },
  );
  await world.call("n1", (stack) => stack.drop("b"));
  next.groups = ["a", "b"];
  await restart("n3");
  heal();
  await world.runFor(10_000);
  await roll(["a", "b"], ["n3", "n1", "n2"]);
  t.is(await count("n3"), 1);
  t.regex(
    world.failures.map(({ error }) => error).join("\n"),
    /^.*group "b".*dropped\. Restart this node.*$/,
  );
});

test("a changed replay ends a stack's node, or makes it unready, until it is accepted", async (t) => {
  const { world, next, restart, ready, count } = await cluster();
  await world.runFor(20_000);
  next.step = 10;
  await restart("n1");
  await world.runFor(3_000);
  const { error } = world.failures[0];
  t.is(error.name, "ChangedReplayError");
  // During a rollback, no node waits for "b".
  Object.assign(next, { step: 1, groups: ["a"] });
  await restart("n1");
  Object.assign(next, { step: 10, groups: ["b"], opened: (_, member) => member.on("failed", () => {}) });
  await restart("n2", () => world.start("n1"));
  await world.runFor(3_000);
  const stopped = await t.throwsAsync(world.call("n2", (stack) => stack.groups.checkReady()));
  t.is((stopped.cause ?? stopped).name, "ChangedReplayError");
  const token = new Date(Date.parse(error.token) + 3_600_000).toISOString();
  Object.assign(next, { groups: ["a", "b"], host: { acceptsReplay: token } });
  for (const id of ["n1", "n2"]) await restart(id);
  Object.assign(next, { host: {}, options: { acceptReplay: token, divergence: "warn" } });
  await restart("n3");
  for (const id of ids) await ready(id);
  t.is(await count("n3"), 20);
});
