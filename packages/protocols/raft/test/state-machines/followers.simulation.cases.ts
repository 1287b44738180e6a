// Followers of a Raft group keep their order, and serve no state of a later version.
import { sleep } from "@coterie/host";
import { followLog, openFollowed } from "@coterie/log-engine";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaft } from "../../src/index.ts";

const members = ["a", "b", "c"];

const counter = (version) =>
  stateMachine({
    initial: { count: 0 },
    apply: (state) => ++state.count,
    query: ({ count }) => count,
    version,
    versionOf: () => version,
  });

/** The members and the follower f. */
const worldOf = (versionOf = () => 0) =>
  new World({
    seed: 1,
    nodes: [...members, "f"],
    async start(host) {
      const options = { group: "g", stateMachine: counter(versionOf(host.id)) };
      if (host.id === "f") return { host, log: followLog(host, { ...options, members }) };
      return openFollowed(host, createRaft, { ...options, voters: members });
    },
  });

test("a follower keeps the order of the commands that it gets during the first election", async (t) => {
  const results = await worldOf().call("f", async ({ host, log }) => {
    const calls = [];
    for (let i = 0; i < 100; i++, await sleep(host.clock, 30)) calls.push(log.propose(i));
    return Promise.all(calls);
  });
  t.deepEqual(
    results,
    results.map((_, i) => i + 1),
  );
});

test("a follower that was rolled back does not copy a state of a later version", async (t) => {
  let version = 1;
  const world = worldOf((id) => (id === "f" ? version : 1));
  await world.call("a", ({ log }) => log.propose(null));
  const read = () => world.call("f", ({ log }) => log.read(null, { timeoutMs: 3_000 }));
  t.is(await read(), 1);
  version = 0;
  world.crash("f");
  world.start("f");
  await t.throwsAsync(read(), { name: "TimeoutError" });
  t.regex(world.warnings[0].text, /Node f cannot follow .* version 1/);
});

test("a follower on a thin link needs one copy, although the check of its version waits behind it", async (t) => {
  const world = new World({
    seed: 1,
    nodes: ["a", "f"],
    network: { bytesPerMs: 20 },
    async start(host) {
      const machine = stateMachine({
        initial: { text: "" },
        apply: (state, text) => void Object.assign(state, { text }),
        query: ({ text }) => text.length,
      });
      const options = { group: "g", stateMachine: machine };
      if (host.id === "f") return { follow: () => followLog(host, { ...options, members: ["a"] }) };
      return openFollowed(host, createRaft, { ...options, voters: ["a"] });
    },
  });
  await world.call("a", ({ log }) => log.propose("x".repeat(100_000)));
  const found = await world.call("f", async ({ follow }) => {
    const log = follow();
    return [await log.read(null), log.metrics().moves_total];
  });
  t.deepEqual(found, [100_000, 0]);
});

test("a follower undoes a query's change, or takes a new copy if the changed list is large", async (t) => {
  for (const [length, copies] of [
    [10, 1],
    [70_000, 2],
  ]) {
    const list = stateMachine({
      initial: { list: [] },
      apply: (state) => void Object.assign(state, { list: Array.from({ length }, (_, i) => i) }),
      query: (state, reverses) => (reverses ? state.list.reverse() : state.list)[0],
    });
    const options = { group: "g", stateMachine: list };
    const world = new World({
      seed: 1,
      nodes: ["a", "f"],
      start: async (host) =>
        host.id === "f"
          ? { log: followLog(host, { ...options, members: ["a"] }) }
          : openFollowed(host, createRaft, { ...options, voters: ["a"] }),
    });
    await world.call("f", ({ log }) => log.propose(null));
    const answers = [];
    for (const reverses of [true, false, true, false])
      answers.push(await world.call("f", ({ log }) => log.read(reverses)));
    t.deepEqual(answers, [length - 1, 0, length - 1, 0]);
    t.is(world.node("f").log.metrics().restored_total, copies);
  }
});
