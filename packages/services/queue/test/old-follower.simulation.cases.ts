import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { Machine } from "../src/core/machine.ts";
import { queuesFloor } from "../src/node/floor.ts";
import { openQueues } from "../src/node/queues.ts";

test("a node without a vote holds back commands that its release lacks, and is refused if it comes too late", async (t) => {
  const warnings = [];
  const world = new World({
    seed: 1,
    nodes: ["voter", "old", "new"],
    start: (host) => {
      host.warn = (text) => warnings.push(text);
      const machine = new Machine();
      // In a later release, pausing needs a version above the floor.
      const later = {
        version: queuesFloor + 1,
        versionOf: ({ type, version = 0 }) => (type === "pause" ? queuesFloor + 1 : version),
      };
      if (host.id !== "old") Object.assign(machine, later);
      return openQueues(host, { log: createRaft, voters: ["voter"], votes: host.id === "voter" }, machine);
    },
  });
  const ask = async (id, act) => {
    const outcome = [];
    const run = async (queues) => act(await queues.open("mails"));
    world.on(id, (queues) =>
      run(queues).then(
        (value) => outcome.push(value),
        ({ name }) => outcome.push(name),
      ),
    );
    await world.until(() => outcome.length > 0, 60_000);
    return outcome[0];
  };
  const isPaused = async (queue) => (await queue.counts()).isPaused;
  await world.runFor(3_000);
  t.false(await ask("old", isPaused));
  t.is(await ask("voter", (queue) => queue.pause()), "MembersBehindError");
  world.crash("old");
  await world.runFor(31_000);
  await ask("voter", (queue) => queue.pause());
  world.start("old");
  await world.runFor(1_000);
  t.true(await ask("new", isPaused));
  await ask("voter", (queue) => queue.resume());
  t.is(await ask("old", isPaused), "TimeoutError");
  t.is(warnings.filter((text) => /Node old cannot follow.*Upgrade/.test(text)).length, 1);
});
