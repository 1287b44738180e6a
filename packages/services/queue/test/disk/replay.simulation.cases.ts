// After a full disk, a node reopens its state at the last commit, and applies the later commands again.

import { calmRaft } from "@coterie/raft/test/calm-raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { World } from "@coterie/simulation";
import test from "ava";
import { serve } from "../../simulation/clients.ts";
import { createQueues } from "../../src/index.ts";
import { OutcomeFeed } from "../../src/remote/gateway/outcome-feed.ts";
import { queuesMethods } from "../../src/remote/gateway/queues-methods.ts";

function onNode(act) {
  const world = new World({
    seed: 1,
    nodes: 1,
    machines: { health: true, stateFiles: {} },
    async start(host, voters) {
      const queues = await createQueues(host, { log: calmRaft, voters, folder: "state" });
      const queue = await queues.open("q", { attemptsMax: 1, deadLetters: "dead", keepMs: 60_000 });
      return { host, queues, queue };
    },
  });
  return world.call("n1", act, 60_000).finally(() => world[Symbol.dispose]());
}

/** Lets one write of the state find a full disk. Resolves when the state is open again. */
async function reopen(queues, { commits = false } = {}) {
  const { machine, log } = queues;
  machine.store = (changes) => {
    delete machine.store;
    if (commits) void Promise.all([machine.store(changes), machine.sync()]);
    throw Object.assign(new Error("The disk is full."), { code: "ENOSPC" });
  };
  const { promise, resolve } = Promise.withResolvers();
  const cancel = queues.observe({ onRestored: resolve });
  await log.propose({ type: "tick" });
  await promise.then(cancel);
}

const outcomeOf = (queues, id) =>
  new Promise((onOutcome, onError) => queues.outcomes.follow(id, { onOutcome, onError }, false));

test("replay: a read that has waited for its client does not show the older state", (t) =>
  onNode(async ({ host, queues, queue }) => {
    const id = await queue.put("x");
    const { read } = queuesMethods(serve(host, queues), queues);
    const call = { caller: { access: new Access("token", "all") }, timeoutMs: 10_000 };
    let next = await read.run({ query: { type: "find", id }, seen: 0 }, call);
    t.is(next().value.answer.queue, "q", "a healthy node answers at once");
    await reopen(queues);
    t.true(queues.machine.state.lastId < id);
    while (typeof next === "function") next = await next();
    t.is(next.value.answer?.queue, "q");
  }));

test("replay: a message that the older state lacks is not reported as gone", (t) =>
  onNode(async ({ host, queues, queue }) => {
    const id = await queue.put("x");
    await queues.log.propose({ type: "jump", version: 8, to: id + 1 });
    await reopen(queues);
    t.true(queues.machine.state.lastId < id);
    const { signal } = new AbortController();
    const feed = new OutcomeFeed(
      queues.watchers,
      { allows: () => true },
      { id: "c", closed: signal },
      host.clock,
    );
    for (const one of [id, id + 1, id + 2]) feed.follow(one);
    const { news } = await feed.poll({ signal });
    t.like(news, [{ id: id + 2, outcome: null }], "a later id is unknown at once");
    const later = await feed.poll({ signal });
    t.like(later.news, [{ id: id + 1, outcome: null }], "a skipped id is unknown in the end");
    const polling = feed.poll({ signal });
    await (await queue.get()).acknowledge();
    t.like((await polling).news, [{ id, outcome: { state: "done" } }]);
  }));

for (const where of ["log", "file"])
  test(`replay: a caller that awaits a retried message does not get its earlier failure from the ${where}`, (t) =>
    onNode(async ({ queues, queue }) => {
      const id = await queue.put("x");
      await (await queue.get()).reject();
      t.like(await outcomeOf(queues, id), { state: "failed" });
      if (where === "file") await queues.machine.sync();
      await queues.existing("dead").move([id], "q");
      const outcome = outcomeOf(queues, id);
      await reopen(queues);
      t.is(queues.machine.state.messages.get(id)?.queue, where === "file" ? "dead" : undefined);
      await (await queue.get()).acknowledge();
      t.like(await outcome, { state: "done" });
    }));

test("replay: an outcome arrives although no command follows the repair", (t) =>
  onNode(async ({ queues, queue }) => {
    const id = await queue.put("x");
    await queue.delete([id]);
    await reopen(queues, { commits: true });
    let commands = 0;
    queues.onChange(() => commands++);
    t.like(await outcomeOf(queues, id), { state: "cancelled" });
    t.is(commands, 0);
  }));
