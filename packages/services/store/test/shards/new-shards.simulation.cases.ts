// A store gets more groups, one member at a time.
import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { done } from "../../src/errors.ts";
import { openStore } from "../../src/node/open.ts";
import { run } from "../support/run.ts";

/** So small that a few keys are spread. */
const limits = { ...stateLimits, givenKeysMax: 100, givenBytesMax: 10_000 };
const keys = Array.from({ length: 24 }, (_, i) => `key/${String(i).padStart(2, "0")}`);
const countOn = async (world, id) => (await run(world, (store) => store.range({}), id)).entries.length;

/** All keys have a lease of ten minutes, which no node renews by itself. */
async function leasedKeys(first) {
  const groups = { n1: first, n2: first, n3: first };
  const start = (host, voters) => {
    const options = { group: "store", groups: groups[host.id], voters };
    return openStore(host, calmRaft, options, (group) => new Machine(limits, group));
  };
  const world = new World({ seed: first, nodes: 3, start });
  await world.runFor(5_000);
  const { lease } = await run(world, (store) => store.base.propose({ type: "grant", ttlMs: 600_000 }));
  const puts = keys.map((put) => ({ put, value: "x".repeat(800), lease: { id: lease } }));
  await run(world, (store) => store.txn({ do: puts }));
  await world.runFor(3_000);
  const restart = async (id) => {
    world.crash(id);
    groups[id] = 3;
    world.start(id);
    await world.runFor(8_000);
  };
  const propose = (type, id) => run(world, (store) => store.base.propose({ type, lease }), id);
  return { world, restart, propose, last: () => world.node("n1").base.all[2].state };
}

for (const first of [1, 2])
  test(`a store of ${first} groups gives keys to a new one only with their leases, and once all members have it`, async (t) => {
    const { world, restart, propose, last } = await leasedKeys(first);
    await restart("n1");
    await restart("n2");
    const heal = world.partition(["n1", "n2"], ["n3"]);
    await world.runFor(10_000);
    heal();
    await world.runFor(5_000);
    t.deepEqual([last().keyspace.size, await countOn(world, "n3")], [0, keys.length]);
    if (first > 1) t.is((await propose("renew")).refused, undefined);
    await restart("n3");
    t.true(last().keyspace.size > 0);
    t.is(await countOn(world, "n3"), keys.length);
    t.true(last().leases.first.deadline - last().time < 595_000, "the copy does not start again");
    t.is((await propose("renew")).refused, undefined);
    await propose("revoke");
    t.is(await countOn(world, "n2"), 0);
  });

test("a member that stays down does not keep keys from a new group", async (t) => {
  const { world, restart, last } = await leasedKeys(2);
  await restart("n1");
  await restart("n2");
  world.crash("n3");
  await world.until(() => last().keyspace.size > 0, 100_000);
  t.true(last().keyspace.size > 0);
  t.is(await countOn(world, "n1"), keys.length);
});

test("a member that returns with too few groups confirms no renewal or revocation", async (t) => {
  const { world, restart, propose, last } = await leasedKeys(2);
  await restart("n1");
  await restart("n2");
  const heal = world.partition(["n1", "n2"], ["n3"]);
  await world.until(() => last().keyspace.size > 0, 100_000);
  heal();
  await world.runFor(5_000);
  for (const type of ["renew", "revoke"])
    await t.throwsAsync(propose(type, "n3").then(done), { code: "STORE_OPTION", message: /groups/ });
});
