import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { followLog, openFollowed } from "@coterie/log-engine";
import { checkStateMachine } from "@coterie/log-engine/testing";
import { sleepUntil } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { json, stateMachine, values } from "@coterie/state-machine";
import test from "ava";
import { createRaft } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];
const range = (length) => Array.from({ length }, (_, i) => i);
const compacting = { snapshotEntries: 10, trailingEntries: 0 };

/** Three members. A fourth node follows them. */
function group(machineOf, { nodes = 3, ...more } = {}) {
  const [said, diverged] = [[], new Set()];
  const start = async (host) => {
    host.warn = (text) => said.push(text);
    host.health.watch(host.warn);
    const sleep = (ms) => sleepUntil(host.clock, host.clock.now() + ms);
    const options = { group: "g", stateMachine: machineOf(sleep, host.id) };
    if (host.id === "n4") return followLog(host, { ...options, members: voters });
    const all = { ...smallJournal, ...options, voters, ...more };
    const log = nodes > 3 ? (await openFollowed(host, createRaft, all)).log : await createRaft(host, all);
    log.on("diverged", () => diverged.add(host.id));
    return log;
  };
  const world = new World({ seed: 1, nodes, hints: {}, machines: { health: true }, start });
  const propose = (command, id = "n1") => world.call(id, (node) => node.propose(command));
  const read = (id) => world.call(id, (node) => node.read(null));
  const restart = (id) => {
    world.crash(id, "process");
    world.start(id);
    return world.runFor(4_000);
  };
  return { world, said, diverged, propose, read, restart };
}

/** Two numbers that differ only within a command. */
const pairs = (sleep) =>
  stateMachine({
    initial: { a: 0, b: 0 },
    async apply(state, ms) {
      state.a++;
      await sleep(Math.abs(ms));
      if (ms < 0) throw new Error("rejected");
      return ++state.b;
    },
    async query(state, ms) {
      const { a } = state;
      await sleep(ms ?? 7);
      return [a, state.b];
    },
  });

/** The same on a database with promises. `hooks` may throw. */
function pairsOnDisk(hooks = {}) {
  const disks = {};
  return (sleep, id) => {
    disks[id] ??= { state: [0, 0], records: new Map() };
    let state = [...disks[id].state];
    return {
      ...{ isOnDisk: true, commands: json(), results: json(), async sync() {} },
      async open(damaged) {
        hooks[id] = damaged;
        return disks[id].records;
      },
      async apply(ms) {
        state[0]++;
        await sleep(ms);
        return ++state[1];
      },
      async query() {
        const [a] = state;
        await sleep(7);
        return [a, state[1]];
      },
      async store(changes) {
        await sleep(1);
        const records = new Map(
          [...new Map([...disks[id].records, ...changes])].filter(([, value]) => value),
        );
        disks[id] = { state: [...state], records };
      },
      async *snapshot() {
        hooks.snapshot?.();
        yield values().encode(state);
      },
      async restore(chunks, records) {
        state = values().decode(Buffer.concat(await Array.fromAsync(chunks)));
        disks[id] = { state: [...state], records };
      },
      close: async () => hooks.close?.([...state]),
    };
  };
}

for (const place of ["in memory", "on disk"])
  test(`reads, snapshots and followers see only whole asynchronous commands ${place} [slow]`, async (t) => {
    const onDisk = pairsOnDisk();
    const isInMemory = place === "in memory";
    const { world, read, restart, diverged } = group(isInMemory ? pairs : onDisk, {
      ...compacting,
      nodes: 4,
    });
    await read("n1");
    for (const id of ["n3", "n4"]) world.crash(id);
    const seen = [];
    let isWriting = true;
    const results = await world.call("n1", async (node) => {
      const session = await node.openSession();
      const reading = async (id, consistency) => {
        while (isWriting) seen.push(await world.node(id).read(null, { consistency }));
      };
      const readers = [reading("n1", "stale"), reading("n1", "linearizable"), reading("n2", "stale")];
      const all = [];
      for (const round of range(10)) {
        if (round === 3) for (const id of ["n3", "n4"]) world.start(id);
        if (round === 6) readers.push(reading("n3", "stale"), reading("n4", "stale"));
        all.push(...(await Promise.all(range(10).map((i) => (round % 2 ? session : node).propose(2 * i)))));
      }
      isWriting = false;
      await Promise.all(readers);
      return all;
    });
    t.deepEqual(
      results.toSorted((a, b) => a - b),
      range(101).slice(1),
    );
    t.deepEqual(
      seen.filter(([a, b]) => a !== b),
      [],
    );
    t.true(new Set(seen.flat()).size > 40);
    await restart("n1");
    for (const id of world.ids) t.deepEqual(await read(id), [100, 100]);
    t.deepEqual([world.failures, [...diverged]], [[], []]);
  });

test("a repair and a close wait for the running command", async (t) => {
  const closed = [];
  const hooks = { close: (state) => closed.push(state) };
  const { world, propose, read, restart } = group(pairsOnDisk(hooks));
  await propose(1);
  const proposed = world.node("n1").propose(2_000);
  await world.runFor(500);
  hooks.n2(Object.assign(new Error("damaged"), { code: "DB_CORRUPT" }));
  await world.call("n3", (node) => node[Symbol.asyncDispose]());
  await restart("n3");
  t.deepEqual([closed, await proposed], [[[2, 2]], 2]);
  await propose(1);
  for (const id of voters) t.deepEqual(await read(id), [3, 3]);
});

test("a slow command is reported, and a hanging one blocks neither heartbeats nor a close [slow]", async (t) => {
  const { world, propose, said } = group(pairs);
  await propose(6_000);
  t.regex(said.join(), /has been applying entry \d+ for 5 s/);
  const { term } = world.node("n1").status();
  await t.throwsAsync(
    world.call("n1", (node) => node.read(1e9, { timeoutMs: 500 })),
    { name: "TimeoutError" },
  );
  t.is(await propose(1), 2, "a hanging query ends with its read");
  await t.throwsAsync(propose(1e9), { name: "TimeoutError" });
  t.is(world.node("n1").status().term, term);
  await world.call("n1", (node) => node[Symbol.asyncDispose]());
  t.regex(said.join(), /closes although apply has not finished/);
});

test("a rejected command stops the member", async (t) => {
  const { world, propose } = group(pairs);
  await propose(1);
  for (const id of voters) world.node(id).on("failed", () => {});
  const { cause } = await t.throwsAsync(propose(-1), { name: "StoppedError" });
  t.regex(cause.message, /applied entry 3 .*rejected/);
});

test("checkStateMachine awaits commands", async (t) => {
  const check = (count) =>
    checkStateMachine({
      create: () => pairs(async () => {}),
      draw: () => 1,
      model: () => ({ apply: () => ++count }),
      seeds: 1,
      commands: 20,
    });
  await check(0);
  await t.throwsAsync(check(1), { message: /differs from the model/ });
});

test("a result that cannot be kept fails only its call, also in a session and on a follower [slow]", async (t) => {
  const cycle = {};
  cycle.self = cycle;
  const results = [{ error: new Error("x") }, () => {}, Promise.resolve(new URL("a:b")), 1n, cycle];
  const machine = stateMachine({
    initial: { count: 0 },
    results: json(),
    apply: (state, i) => ++state.count && results[i],
    query: (state) => state.count,
  });
  const { world, propose, read } = group(() => machine, { ...compacting, nodes: 4 });
  const expected = { code: "STATE_MACHINE_RESULT_NOT_KEPT", message: /was applied/ };
  const session = await world.call("n1", (node) => node.openSession());
  for (const i of results.keys()) {
    await t.throwsAsync(
      world.call("n1", () => session.propose(i)),
      expected,
    );
    await t.throwsAsync(
      world.call("n1", () => session.retry(session.sequence, i)),
      expected,
    );
    await t.throwsAsync(propose(i, "n4"), expected);
  }
  for (const id of world.ids) t.is(await read(id), 10);
});

test("a failing snapshot is reported and tried again after longer pauses [slow]", async (t) => {
  for (const kind of ["at once", "later", "transfer"]) {
    let isFailing = false;
    const fail = () => isFailing && JSON.parse("");
    const inMemory = (sleep) => {
      const machine = pairs(sleep);
      const snapshot = machine.snapshot.bind(machine);
      const failing = () =>
        (kind === "later" ? snapshot().values() : snapshot()).map((chunk) => fail() || chunk);
      return Object.assign(machine, { fresh: undefined, snapshot: failing });
    };
    const { world, propose, read, said } = group(
      kind === "transfer" ? pairsOnDisk({ snapshot: fail }) : inMemory,
      compacting,
    );
    await propose(0);
    isFailing = true;
    world.crash("n3");
    await world.runFor(3_000);
    for (const _ of range(29)) await propose(0);
    world.start("n3");
    await world.runFor(6_000);
    t.regex(said.join(), /failed to make a snapshot, and this node tries again in 4 s.*JSON/, kind);
    t.true(said.length <= 9);
    isFailing = false;
    await world.runFor(5_000);
    t.deepEqual([await read("n3"), world.failures], [[30, 30], []]);
    t.true(world.node("n3").status().snapshotIndex > 20);
  }
});

test("with divergence: warn, members report it after one command and under load, and keep running [slow]", async (t) => {
  for (const commands of [1, 30]) {
    const { world, propose, said, diverged } = group(
      (_, id) =>
        stateMachine({
          initial: new Map(),
          apply: (state, key) => state.set(key, { isOdd: id === "n2" }).size,
        }),
      { divergence: "warn" },
    );
    for (const i of range(commands)) {
      await propose(i);
      await world.runFor(3_000 / commands);
    }
    t.deepEqual([[...diverged].sort(), said.filter((text) => /diverged/.test(text)).length], [voters, 3]);
    t.is(await propose(-1, "n2"), commands + 1);
    t.is(world.node("n2").metrics().restored_total, 0);
  }
});

test("a new field raises no alarm in a rolling deployment, a rollback and a second deployment [slow]", async (t) => {
  const first = { count: 0, limits: {} };
  const second = { notes: new Map(), count: 0, limits: { max: 5 } };
  let initial = first;
  const { propose, read, restart, diverged } = group(
    () => stateMachine({ initial, apply: (state) => ++state.count, query: (state) => state }),
    { snapshotEntries: 4 },
  );
  await propose(0);
  for (initial of [second, first, second])
    for (const id of voters) {
      await restart(id);
      await propose(0);
    }
  for (const id of voters) t.deepEqual(await read(id), { ...second, count: 10 });
  t.is(diverged.size, 0);
});
