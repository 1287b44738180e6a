// A member closes cleanly while other nodes forward their writes to it.
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { sleep } from "../../../testing/simulation/test/services.ts";
import { createStore } from "../src/index.ts";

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
