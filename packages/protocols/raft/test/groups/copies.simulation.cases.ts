import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaftGroups } from "../../src/index.ts";

const list = () =>
  stateMachine({ initial: () => [], apply: (items, item) => items.push(item), query: (items) => [...items] });

/** Runs `act` on the only node of a world, with an open group `g`. */
async function alone(t, act) {
  let ending = null;
  const world = new World({
    seed: 1,
    nodes: 1,
    start: async (host) => {
      const groups = await createRaftGroups(host);
      const open = (name) => groups.open(name, { voters: [host.id], stateMachine: list() });
      const sleep = (ms) => new Promise((resolve) => host.clock.wake(host.clock.now() + ms, resolve));
      ending = { value: await act({ groups, open, sleep, group: await open("g") }) };
    },
  });
  await world.until(() => ending || world.failures.length > 0, 60_000);
  t.deepEqual(world.failures, []);
  return ending.value;
}

test("a paused group is copied in the middle of a batch, continues, and a new group begins from the copy", async (t) => {
  const seen = await alone(t, async ({ groups, open, sleep, group }) => {
    await group.propose("a");
    const { appliedIndex } = group.status();
    using pause = groups.pause("g");
    const results = Promise.all(["b", "c", "d"].map((item) => group.propose(item)));
    await sleep(500);
    const during = await group.read(null, { consistency: "stale" });
    const copy = await pause.copyAt(appliedIndex + 2);
    await results;
    await groups.beginFrom("h", copy);
    const other = await open("h");
    await other.propose("e");
    const again = await groups.beginFrom("h", copy).catch(({ name }) => name);
    return { during, original: await group.read(null), copied: await other.read(null), again };
  });
  t.like(seen, { during: ["a"], original: ["a", "b", "c", "d"], copied: ["a", "b", "c", "e"] });
  t.regex(seen.again, /GroupStateError/);
});

test("a pause gives no copy of an index that has passed, or after it has ended, and holds nothing back", async (t) => {
  const seen = await alone(t, async ({ groups, sleep, group }) => {
    await group.propose("a");
    const passed = await groups.pause("g").copyAt(1);
    await group.propose("b");
    const pause = groups.pause("g");
    const waiting = pause.copyAt(100);
    pause[Symbol.dispose]();
    const replaced = groups.pause("g");
    const last = groups.pause("g");
    const proposal = group.propose("c");
    await sleep(500);
    last[Symbol.dispose]();
    await proposal;
    const closed = groups.pause("g").copyAt(100);
    const items = await group.read(null);
    await groups.close("g");
    return [passed, await waiting, await replaced.copyAt(100), await closed, items];
  });
  t.deepEqual(seen, [null, null, null, null, ["a", "b", "c"]]);
});
