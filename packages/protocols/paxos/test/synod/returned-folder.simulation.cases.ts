// A node has run on an empty folder for a while, as when its volume is not mounted. Then its own folder returns.

import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createPaxos, createSynod } from "../../src/index.ts";

const voters = ["a", "b", "c"];
const logOf = (host, group) =>
  createPaxos(host, {
    group,
    voters,
    stateMachine: stateMachine({ initial: {}, apply: (s, value) => (s.first ??= value) }),
  });
const synodOf = (host, name) => createSynod(host, { name, acceptors: voters });

for (const [kind, open] of Object.entries({ log: logOf, synod: synodOf }))
  test(`a folder that returns does not begin its successor's ${kind} again, but helps with later ones`, async (t) => {
    const world = new World({
      seed: 1,
      nodes: voters,
      start: async (host) => ({ host, first: await logOf(host, "first") }),
    });
    const opened = {};
    const openOn = async (ids, name) => {
      for (const id of ids) opened[id] = await world.call(id, ({ host }) => open(host, name));
    };
    const propose = (id, value) => world.call(id, () => opened[id].propose(value, { timeoutMs: 10_000 }));
    await world.runFor(3_000);
    world.crash("b");
    const own = world.backUp("b");
    world.wipe("b");
    world.start("b");
    await world.runFor(5_000);
    world.crash("c");
    await openOn("ab", "second");
    t.is(await propose("a", "red"), "red");
    for (const id of "ab") world.crash(id);
    world.platter("b").restore(own);
    for (const id of "bc") world.start(id);
    await openOn("bc", "second");
    for (const id of "bc") await t.throwsAsync(propose(id, "blue"), { name: "TimeoutError" });
    world.start("a");
    await openOn("a", "second");
    t.is(await propose("c", "blue"), "red");
    await world.runFor(5_000);
    world.crash("a");
    await openOn("bc", "third");
    t.is(await propose("c", "green"), "green");
  });
