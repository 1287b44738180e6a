// A member closes cleanly, pauses or crashes while other nodes forward their writes to it.
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { createStore } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];

for (const groups of [1, 2])
  test(`a member that closes fails no forwarded write, with ${groups} shards [slow]`, async (t) => {
    const start = async (host) => ({
      host,
      store: await createStore(host, {
        log: createRaft,
        voters,
        groups,
        votes: groups > 1 || voters.includes(host.id),
      }),
    });
    for (const id of voters) {
      const world = new World({ seed: "closing", nodes: 4, start });
      await world.runFor(3_000);
      await world.call("n4", ({ store }) => store.put("first", ""));
      const outcomes = [];
      world.on("n4", async ({ host, store }) => {
        for (let i = 0; i < 100; i++) {
          store.put(`${i}`, "").then(
            () => outcomes.push("done"),
            ({ message }) => outcomes.push(message),
          );
          await sleep(host, 2);
        }
      });
      await world.runFor(50);
      await world.call(id, ({ store }) => store[Symbol.asyncDispose]());
      await world.until(() => outcomes.length === 100, 30_000);
      t.deepEqual([outcomes.length, ...new Set(outcomes)], [100, "done"], id);
    }
  });

for (const groups of [1, 2])
  for (const fault of ["pause", "crash"])
    test(`a lease, reads and later writes outlast a member's ${fault}, with ${groups} shards`, async (t) => {
      const start = (host) =>
        createStore(host, { log: createRaft, voters, groups, votes: groups > 1 || voters.includes(host.id) });
      using world = new World({ seed: "silent", nodes: 4, start });
      const lease = await world.call("n4", (store) => store.lease({ ttlMs: 6_000 }));
      const failed = [];
      for (const id of voters) {
        world[fault](id);
        let read = "pending";
        world.on("n4", (store) => {
          store.put("early", id).catch((error) => failed.push(error));
          void store.get("early").then(() => (read = "done"));
        });
        await world.runFor(1_500);
        if (fault === "pause") world.resume(id);
        await world.runFor(2_500);
        await world.call("n4", (store) => store.put("later", id, { timeoutMs: 2_000 }));
        t.deepEqual([read, lease.lost.aborted], ["done", false]);
        if (fault === "crash") world.start(id);
        await world.runFor(2_000);
      }
      if (fault === "pause" && groups > 1) t.deepEqual(failed, []);
    });

for (const [lack, optionsOf] of Object.entries({
  vote: (id) => ({ voters, votes: id !== "n4" }),
  replica: () => ({ voters, members: () => voters.map((id) => ({ id })) }),
}))
  test(`without shards, a write of a node without a ${lack} does not succeed after a later one`, async (t) => {
    const start = (host) => createStore(host, { log: createRaft, ...optionsOf(host.id) });
    using world = new World({ seed: "overtaken", nodes: 4, start });
    await world.runFor(2_000);
    await world.call("n4", (store) => store.put("key", "first"));
    let failed = 0;
    for (const id of voters) {
      world.pause(id);
      let early = 0;
      world.on("n4", async (store) => {
        early = await store.put("key", "early").catch(() => void failed++);
      });
      await world.runFor(1_500);
      const later = await world.call("n4", (store) => store.put("key", "later"));
      world.resume(id);
      await world.runFor(2_000);
      t.false(early > later, id);
    }
    t.true(failed > 0);
  });

test("a transaction whose keys must migrate outlasts the member that has the migration's request", async (t) => {
  const start = (host) => createStore(host, { log: createRaft, voters, groups: 2, votes: host.id !== "n4" });
  using world = new World({ seed: "gathering", nodes: 4, start });
  await world.call("n4", (store) => store.put("first", ""));
  for (const id of voters) {
    await world.call("n4", ({ base }) => base.migrate(0, { from: `z${id}`, to: `z${id}\0` }, 1));
    await world.runFor(2_000);
    world.pause(id);
    const txn = { do: ["a", `z${id}`].map((key) => ({ put: key, value: id })) };
    await t.notThrowsAsync(world.call("n4", (store) => store.txn(txn, { timeoutMs: 6_000 })));
    world.resume(id);
    await world.runFor(2_000);
  }
});
