import { calmRaft } from "@coterie/raft/test/calm-raft";
import { values } from "@coterie/state-machine";
import test from "ava";
import { isSameFlow } from "../../src/core/flows/shapes.ts";
import { limits } from "../../src/core/limits.ts";
import { Machine } from "../../src/core/machine.ts";
import { openQueues } from "../../src/node/queues.ts";
import { encodeError } from "../../src/node/retries/stored-error.ts";
import { roleWorld } from "../support/role-world.ts";
import { testOnNodes } from "../support/roles.ts";

async function start() {
  const machine = new Machine();
  const world = roleWorld({
    seed: 1,
    ids: ["a", "b"],
    open(host, voters, id) {
      const own = id === "a" ? machine : new Machine();
      return openQueues(host, { log: calmRaft, voters }, own);
    },
  });
  await world.runFor(3_000);
  const ask = async (act) => {
    let outcome = null;
    world.on("a", (queues) =>
      act(queues)
        .catch((error) => error)
        .then((value) => (outcome = [value])),
    );
    await world.until(() => outcome !== null, 60_000);
    return outcome[0];
  };
  return { world, machine, ask, size: () => Buffer.concat([...machine.snapshot()]).length };
}

const leaf = { queue: "q", body: 1 };

test("the ids of ended flows are kept for rememberMs, and then discarded without further puts [slow]", async (t) => {
  const { world, ask, size } = await start();
  await ask(async (queues) =>
    (await queues.open("q", { rememberMs: 8_000 })).notify(() => {}, { concurrency: 500 }),
  );
  await world.runFor(500);
  const before = size();
  const flows = Array.from({ length: 500 }, (_, i) => ({ ...leaf, id: `flow ${i}`, children: [leaf] }));
  const ids = await ask((queues) => queues.putFlow(flows));
  await world.runFor(7_500);
  t.deepEqual(await ask((queues) => queues.putFlow(flows)), ids);
  t.true(size() > before + 5_000);
  await world.runFor(15_000);
  t.true(size() < before + 100);
});

test("snapshots keep the shapes of flows, and flows without a stored shape are checked by their messages", async (t) => {
  const { machine, ask } = await start();
  await ask(async (queues) => {
    const queue = await queues.open("q");
    for (const id of ["ended", "waiting"]) await queues.putFlow({ ...leaf, id, children: [leaf] });
    await queue.put(1);
    await queue.delete([1, 2]);
  });
  const fits = async (chunks, id, first) => {
    const copy = new Machine();
    await copy.restore(chunks);
    const flowOf = (length) => [{ queue: "q", id }, ...Array(length).fill({ queue: "q", parent: 0 })];
    return [1, 2].map((length) => isSameFlow(copy.state, flowOf(length), first));
  };
  t.deepEqual(await fits(machine.snapshot(), "ended", 1), [true, false]);
  t.deepEqual(await fits(machine.snapshot(), "waiting", 3), [true, false]);
  // A stored head may have no `shapesAfter`.
  const bytes = Buffer.concat([...machine.snapshot()]);
  const end = 4 + bytes.readUInt32LE(0);
  const { shapesAfter, ...head } = values().decode(bytes.subarray(4, end));
  const encoded = values().encode(head);
  const earlier = [new Uint8Array(Uint32Array.of(encoded.length).buffer), encoded, bytes.subarray(end)];
  t.is(shapesAfter, 0);
  t.deepEqual(await fits(earlier, "ended", 1), [true, false]);
  t.deepEqual(await fits(earlier, "waiting", 3), [true, false]);
});

test("remove deletes no messages of a queue that is in use", async (t) => {
  const { ask } = await start();
  const [error, counts] = await ask(async (queues) => {
    const queue = await queues.open("q");
    await queue.putAll([1, 2]);
    await queue.get();
    return [await queue.remove().catch((error) => error), await queue.counts()];
  });
  t.like(
    [error, counts],
    [
      { name: "QueueInUseError", mayCommit: false },
      { ready: 1, held: 1 },
    ],
  );
});

testOnNodes("the record of an error is bounded, and keeps the frames of its stack", (t) => {
  const cycle = new Error("\0".repeat(1_000_000));
  cycle.cause = new AggregateError(Array(1_000).fill(cycle));
  t.true(encodeError(cycle).length <= limits.errorLengthMax);
  t.regex(JSON.parse(encodeError(new Error("x".repeat(100_000)))).stack, /ended-flows/);
  t.is(JSON.parse(encodeError(new Proxy({}, { get: () => BigInt("invalid") }))).name, "Error");
});
