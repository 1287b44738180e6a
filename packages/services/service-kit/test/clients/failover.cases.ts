import test from "ava";
import { z } from "zod";
import { RefusedError, StoppedError, TimeoutError } from "../../src/clients/client/index.ts";
import { simulatedBank, take } from "../support/bank.ts";

/** Lets n1 apply commands and keep their results to itself. */
async function loseResults(world) {
  await world.call("n1", ({ group }) => {
    const { propose } = group;
    group.propose = (...given) => new Promise(() => propose(...given).catch(() => {}));
    group.readAt = () => new Promise(() => {});
  });
}

test("after a lost connection, only a command without a key fails", async (t) => {
  const { world, as, begin } = await simulatedBank();
  await loseResults(world);
  const keyed = await begin("a", (bank) => bank.propose({ amount: 1 }, { key: "k" }));
  const plain = await begin("a", (bank) => bank.propose({ amount: 10 }));
  const refused = await begin("a", (bank) => bank.propose({ amount: -100 }, { key: "r" }));
  const read = await begin("a", (bank) => bank.read(""));
  const feed = await begin("a", (bank) => take(bank.changes(), 3));
  await world.runFor(500);
  world.crash("n1", "kill");
  await world.runFor(9_000);
  t.deepEqual([keyed, read], [{ result: 1 }, { result: 11 }]);
  t.true(plain.error instanceof StoppedError && plain.error.mayCommit);
  t.true(refused.error instanceof RefusedError && refused.error.mayCommit === false);
  t.is(await as("a", (bank) => bank.propose({ amount: 100 })), 111);
  await world.runFor(500);
  t.deepEqual(
    feed.result.map(({ event }) => event.amount),
    [1, 10, 100],
  );
});

test("after a lost connection, only a repeatable method runs again", async (t) => {
  const runs = [];
  const methods = (_, { id }) => {
    const run = (name) => {
      runs.push(`${name} ${id}`);
      if (id === "n1") return new Promise(() => {});
      if (name === "refused") throw new RefusedError("no");
      return id;
    };
    return {
      once: { input: z.string(), run },
      again: { input: z.string(), run, isRepeatable: true, isAtomic: true },
    };
  };
  const { world, begin } = await simulatedBank({ methods });
  const once = await begin("a", (_, client) => client.call("once", "once"));
  const again = await begin("a", (_, client) => client.call("again", "again"));
  const refused = await begin("a", (_, client) => client.call("again", "refused"));
  await world.runFor(500);
  await world.call("n1", ({ server }) => server.close());
  await world.runFor(5_000);
  t.true(once.error instanceof StoppedError && once.error.mayCommit);
  t.is(again.result, "n2");
  t.true(refused.error.mayCommit);
  t.deepEqual(runs, ["once n1", "again n1", "refused n1", "again n2", "refused n2"]);
});

test("a client leaves a node that has lost the majority", async (t) => {
  const { world, begin } = await simulatedBank();
  const feed = await begin("a", (bank) => take(bank.changes(), 1));
  await world.runFor(500);
  world.cut(
    ["n2", "n3"].flatMap((id) => [
      ["n1", id],
      [id, "n1"],
    ]),
  );
  await world.call("n2", ({ group }) => group.propose({ amount: 7 }));
  await world.runFor(30_000);
  t.is(feed.result?.[0].event.amount, 7);
});

test("a feed's time limit ends it if the shard is silent, but not if it is idle", async (t) => {
  const { world, begin } = await simulatedBank();
  const feed = await begin("a", (bank) => take(bank.changes({ timeoutMs: 2_000 }), 1));
  await world.runFor(10_000);
  t.deepEqual(feed, {});
  for (const id of ["n2", "n3"]) world.crash(id, "kill");
  await world.runFor(10_000);
  t.true(feed.error instanceof TimeoutError);
});
