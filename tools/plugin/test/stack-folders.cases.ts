// The stack with real Raft groups, on folders that are emptied or restored. Every start has `founds: true`.
import { createRaft } from "@coterie/raft";
import { simulatedAddress, World } from "@coterie/simulation";
import { createStack } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import test from "ava";

const founders = ["n1", "n2", "n3"];
const all = [...founders, "n4"];
const counting = stateMachine({ initial: { count: 0 }, apply: (state) => ++state.count });

/** Three founders with the group "a". n4 is off. `settings` apply to later starts. */
async function cluster(options = {}) {
  const settings = { listed: founders, groups: ["a"], founds: true };
  const world = new World({
    seed: 1,
    nodes: all,
    start: (host) =>
      createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries(settings.listed.map((id) => [id, simulatedAddress(id)])),
        founds: settings.founds,
        parts: Object.fromEntries(
          settings.groups.map((group) => [
            group,
            (part) =>
              part.group(group, (voters) =>
                createRaft(host, { group, voters, stateMachine: counting, ...options }),
              ),
          ]),
        ),
      }),
  });
  world.crash("n4");
  async function restart(ids, changeFolder) {
    for (const id of ids) world.crash(id, "process");
    for (const id of ids) changeFolder?.(id);
    for (const id of ids) world.start(id);
    await world.runFor(4_000);
  }
  async function ready(ids) {
    for (const id of ids) {
      await world.call(id, (stack) => stack.join({ timeoutMs: Infinity }), 120_000);
      await world.call(id, (stack) => stack.checkReady());
    }
  }
  const count = (id, group = "a") =>
    world.call(id, async (stack) => (await stack.waitFor(group)).propose(null));
  await world.runFor(1_000);
  await ready(founders);
  await count("n1");
  return { world, settings, restart, ready, count, wipe: (id) => world.wipe(id) };
}

test("a stack's two emptied nodes take no write while the third is down", async (t) => {
  const { world, restart, count, wipe } = await cluster();
  world.crash("n1");
  await restart(["n2", "n3"], wipe);
  await t.throwsAsync(count("n2"), { message: /no answer from n1/ });
});

for (const needsAllFounders of [true, false])
  test(`a stack's folders are emptied in turn, each once the last is ready, with needsAllFounders: ${needsAllFounders}`, async (t) => {
    const { restart, ready, count, wipe } = await cluster({ needsAllFounders });
    for (const id of founders) await restart([id], wipe).then(() => ready([id]));
    t.is(await count("n3"), 2);
  });

test("a stack's restored node is not ready before it votes in a group that its copy lacks", async (t) => {
  const { world, settings, restart, ready, count } = await cluster();
  const copy = world.backUp("n3");
  settings.groups = ["a", "b"];
  await restart(founders).then(() => ready(founders));
  await count("n1", "b");
  await world.runFor(4_000);
  // Group "b" can have no leader now.
  await world.call("n2", (stack) => stack.parts.b.close());
  await restart(["n3"], (id) => world.restore(id, copy));
  await t.throwsAsync(world.call("n3", (stack) => stack.join(), 60_000));
  await restart(["n2"]).then(() => ready(founders));
  world.crash("n1");
  t.is(await count("n3", "b"), 2);
});

test("a stack's new group begins although a removed node is still among the host's peers", async (t) => {
  const { world, settings, restart, ready, count } = await cluster();
  world.crash("n3");
  settings.listed = all;
  await restart(["n4"]).then(() => ready(["n4"]));
  await world.call("n1", (stack) => stack.remove("n3"));
  settings.groups = ["a", "b"];
  await restart(["n1", "n2", "n4"]).then(() => ready(["n1", "n2", "n4"]));
  t.is(await count("n4", "b"), 1);
});

for (const [what, id, listed, hasGrown] of [
  ["an added node", "n4", all, false],
  ["an emptied founder that lists a later node", "n3", all, true],
  ["an emptied founder of a grown cluster", "n3", founders, true],
  ["an emptied later node", "n4", all, true],
])
  test(`${what} that starts while it is cut off joins, at worst after a restart`, async (t) => {
    const { world, settings, restart, ready, count, wipe } = await cluster();
    Object.assign(settings, { listed: all, groups: ["a", "b"] });
    const members = hasGrown ? all : founders;
    await restart(members).then(() => ready(members));
    await count("n1", "b");
    settings.listed = listed;
    const heal = world.partition(
      [id],
      all.filter((other) => other !== id),
    );
    await restart([id], wipe);
    heal();
    await world.runFor(20_000);
    if (!world.isUp(id)) await restart([id]);
    await ready([id]);
    t.deepEqual([await count(id), await count(id, "b")], [2, 2]);
    t.true(world.failures.length <= 1);
  });
