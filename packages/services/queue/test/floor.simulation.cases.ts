// Each start raises the group to the floor, whatever its log has.
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { values } from "@coterie/state-machine";
import test from "ava";
import { Machine } from "../src/core/machine.ts";
import { createQueues } from "../src/index.ts";
import { chooseQueueOptions } from "../src/options.ts";

/** Three members whose log has only commands without a version. The third lacks the last one. All were killed. */
async function oldGroup() {
  const upgrades = [];
  let isOld = true;
  const log = (host, options) =>
    createRaft(host, options).then((raft) => {
      const propose = raft.propose.bind(raft);
      raft.propose = (command, wait) => {
        if (command.type === "upgrade") upgrades.push(command.version);
        return propose(command, wait);
      };
      return raft;
    });
  const world = new World({
    seed: "floor",
    nodes: 3,
    start: (host, voters) =>
      isOld
        ? createRaft(host, { group: "queues", voters, stateMachine: new Machine() })
        : createQueues(host, { log, voters }),
  });
  const ask = (id, act) => world.call(id, async (node) => act(node), 60_000);
  const put = (text) => ({ type: "put", queue: "q", messages: [{ body: values().encode(text), key: "k" }] });
  await ask("n1", async (raft) => {
    await raft.propose({ type: "open-queue", queue: "q", ...chooseQueueOptions("q", {}) });
    await raft.propose(put("a"));
  });
  world.crash("n3");
  await world.runFor(3_000);
  await ask("n1", (raft) => raft.propose(put("b")));
  for (const id of ["n1", "n2"]) world.crash(id);
  isOld = false;
  return { world, ask, upgrades };
}

const flagsOf = ({ machine: { state } }) => [
  state.isUpgraded,
  state.followsQuota,
  state.isVersion7,
  state.isVersion10,
  state.isVersion11,
  state.isVersion12,
  state.isVersion13,
];
const raised = Array(7).fill(true);

test("an old group has the floor before its first new command, although a member is down, and a restart proposes nothing", async (t) => {
  const { world, ask, upgrades } = await oldGroup();
  for (const id of ["n1", "n2"]) world.start(id);
  const flags = await ask("n1", async (queues) => {
    const seen = [];
    queues.onChange(() => queues.machine.state.lastId > 2 && seen.push(flagsOf(queues)));
    await Promise.all(["c", "d", "e"].map((text) => queues.existing("q").put(text, { key: "k" })));
    return seen[0];
  });
  t.deepEqual(flags, raised);

  upgrades.length = 0;
  world.crash("n1");
  for (const id of ["n1", "n3"]) world.start(id);
  for (const id of world.ids) {
    const seen = await ask(id, async (queues) => {
      await queues.existing("q").resume();
      const { messages } = await queues.existing("q").list();
      return [messages.map(({ body }) => body).join(""), flagsOf(queues)];
    });
    t.deepEqual(seen, ["abcde", raised]);
  }
  t.deepEqual(upgrades, []);
});

test("without a majority, commands time out without an effect, and stale reads do not wait", async (t) => {
  const { world, ask } = await oldGroup();
  world.start("n1");
  const errors = await ask("n1", async (queues) => {
    await queues.names({ consistency: "stale", timeoutMs: 100 });
    const queue = queues.existing("q");
    const calls = [queue.put("late", { timeoutMs: 500 }), queue.pause({ timeoutMs: 500 })];
    return Promise.all(calls.map((call) => call.catch(({ name, mayCommit }) => [name, mayCommit])));
  });
  t.deepEqual(errors, Array(2).fill(["TimeoutError", false]));

  world.start("n3");
  t.like(
    await ask("n1", (queues) =>
      queues
        .existing("q")
        .resume()
        .then(() => queues.existing("q").counts()),
    ),
    { put: 2 },
  );
});

test("closing ends the calls that wait for the floor", async (t) => {
  const { world, ask } = await oldGroup();
  world.start("n1");
  const name = await ask("n1", async (queues) => {
    const paused = queues
      .existing("q")
      .pause({ timeoutMs: Number.POSITIVE_INFINITY })
      .catch(({ name }) => name);
    await queues[Symbol.asyncDispose]();
    return paused;
  });
  t.is(name, "StoppedError");
});
