// Transactions that overlap in one store: locks, turns of readers, and writes that are not durable yet.
import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { collectionSizes } from "@coterie/simulation";
import { idle } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { keyValues, openReplicatedKeyValues } from "../../../src/index.ts";
import { Locks } from "../../../src/participants/key-values/locks.ts";
import { ReadTurns } from "../../../src/participants/key-values/read-turns.ts";
import { Store } from "../../../src/participants/key-values/store.ts";
import { id, stateOf, VirtualTime } from "../../support/virtual-time.ts";

const get = (key = "x") => ({ op: "get", key });
const put = (value, key = "x") => ({ op: "put", key, value });

for (const deadlocks of ["wound-wait", "detect"])
  test(`${deadlocks}: overlapping transactions all end, as if they had run in the order of their commits`, async (t) => {
    const situations = new Situations("conflict", "given up while it waits", "committed after a wait");
    const stores = [];
    await forEachSeed(50, async ({ between, pick, isLikely }) => {
      const [clock, store, model, running] = [
        new VirtualTime(),
        keyValues({ name: "store", deadlocks }),
        new Map(),
        new Set(),
      ];
      const keys = ["a", "b", "c"].slice(0, between(1, 3));
      await store.recover({ clock });
      const transaction = async (serial) => {
        await clock.sleep(between(0, 60));
        running.add(serial);
        const [seen, isImpatient] = [[], isLikely(0.15)];
        let hasWaited = false;
        const work = async () => {
          for (let steps = between(1, 4); steps > 0 && running.has(serial); steps--) {
            const [operation, began] = [
              { op: pick(["get", "get", "put", "put", "delete"]), key: pick(keys), value: serial },
              clock.time,
            ];
            seen.push([operation, await store.perform(id(serial), operation)]);
            hasWaited ||= clock.time > began;
            await clock.sleep(pick([0, 5, 70]));
          }
          return true;
        };
        try {
          if (!(await Promise.race([work(), ...(isImpatient ? [clock.sleep(30)] : [])])))
            return situations.reach("given up while it waits", seen.length === 0);
          if (isLikely(0.3)) await store.commitAlone(id(serial));
          else if ((await store.prepare(id(serial), [])) === "yes")
            await clock.sleep(pick([0, 20])).then(() => store.commit(id(serial)));
          for (const [{ op, key }, result] of seen)
            if (op === "get") equal(result, model.get(key));
            else model.set(key, op === "put" ? serial : undefined);
          situations.reach("committed after a wait", hasWaited);
        } catch (error) {
          if (error.name !== "ConflictError") throw error;
          situations.reach("conflict");
          notEqual(serial, 0, "the oldest transaction has lost a conflict");
        } finally {
          running.delete(serial);
          await store.abort(id(serial));
        }
      };
      await clock.until(Promise.all(Array.from({ length: 7 }, (_, serial) => transaction(serial))));
      deepEqual(
        keys.map((key) => store.peek(key)),
        keys.map((key) => model.get(key)),
      );
      stores.push(store);
      clock.alarms.clear();
    });
    t.deepEqual(
      [situations.missed, Object.keys(collectionSizes(stores)).filter((name) => !/^root|#data/.test(name))],
      [[], []],
    );
  });

/** Plays steps such as "1r" (read), "2w" (write), "1p" (prepare) and "2-" (release) on one key. Returns what they have caused. */
async function play(deadlocks, steps) {
  const [events, prepared] = [[], new Set()];
  const locks = new Locks((owner) => {
    if (prepared.has(owner)) return false;
    events.push(`${owner.at(-1)}!`);
    locks.release(owner, new Error());
    return true;
  }, deadlocks);
  for (const step of steps.split(" ")) {
    const [owner, verb, key = "x"] = [id(Number(step[0])), step[1], step[2]];
    if (verb === "p") prepared.add(owner);
    else if (verb === "-") locks.release(owner, new Error());
    else
      locks.acquire(owner, key, verb === "w").then(
        () => events.push(step),
        () => {},
      );
    await idle();
  }
  return events.join(" ");
}

test("locks are granted in a fair order, and only transactions that are in the way are aborted", async (t) => {
  for (const [deadlocks, steps, wanted] of [
    ["wound-wait", "3r 2r 1r", "3r 2r 1r"],
    ["wound-wait", "1r 3r 4r 2w", "1r 3r 4r 3! 4!"],
    ["wound-wait", "1r 2w 3r", "1r"],
    ["wound-wait", "1r 2w 3r 2-", "1r 3r"],
    ["wound-wait", "1w 1r 2r", "1w 1r"],
    ["wound-wait", "1r 2w 1w", "1r 1w"],
    ["wound-wait", "2w 3w 1w", "2w 2! 1w"],
    ["wound-wait", "4w 4p 3w 1w 2w 4- 1- 2-", "4w 1w 2w 3w"],
    ["wound-wait", "1w 2r 3r 1-", "1w 2r 3r"],
    ["detect", "3w 2w 1w 3- 2-", "3w 2w 1w"],
    ["detect", "1r 2r 2w 1w", "1r 2r 2! 1w"],
    ["detect", "1r 2wy 3w 2r 1wy", "1r 2wy 3! 2r"],
    ["detect", "1wy 2r 3r 2wy 3ry 1w", "1wy 2r 3r 2! 3! 1w"],
    ["detect", "1wy 4r 2r 2wy 1w", "1wy 4r 2r 2!"],
    ["detect", "3w 1r 2wy 2r 1wy 3-", "3w 2wy 1r 2r"],
  ])
    t.is(await play(deadlocks, steps), wanted, steps);
});

test("younger readers wait for the first reader of a key, and take turns only if it writes", async (t) => {
  for (const [steps, wanted] of [
    ["2e 1e 3e +99", "2 1"],
    ["1e 2e 3e 1r +49", "1"],
    ["1e 2e 3e 1r +50", "1 2 3"],
    ["1e 1r 3e 2e +50", "1 2 3"],
    ["1e 1r 2e 3e 1-", "1 2 3"],
    ["1e 1r 3e 2e 1w 1r +99 1- +99", "1 2"],
    ["1e 1r 2e 3e 2w +50", "1 2 3"],
    ["1e 2e 3e 4e 2- 1-", "1 2 3"],
    ["1e 1r 2e 1- 3e 4e +99", "1 2 3"],
  ]) {
    const [clock, entered] = [new VirtualTime(), []];
    const turns = new ReadTurns(clock);
    for (const step of steps.split(" ")) {
      if (step[1] === "e")
        void Promise.resolve(turns.enter(id(Number(step[0])), "x", false)).then(() => entered.push(step[0]));
      else if (step[0] !== "+")
        turns[{ r: "hasRead", w: "writes", "-": "leave" }[step[1]]](id(Number(step[0])), "x");
      await clock.pass(step[0] === "+" ? Number(step) : 0);
    }
    t.is(entered.join(" "), wanted, steps);
  }
});

/** A store whose journal the test answers. `writes` also has the state that a snapshot would contain at each write. */
function onJournal() {
  const [state, writes] = [{ data: new Map([["x", "0"]]), prepared: new Map() }, []];
  const write = (kind) => () => {
    writes.push({ kind, snapshot: `${[...state.data]} ${state.prepared.size}`, ...Promise.withResolvers() });
    return writes.at(-1).promise;
  };
  const journal = Object.fromEntries(
    ["prepare", "commit", "abort", "change"].map((kind) => [kind, write(kind)]),
  );
  return {
    writes,
    store: new Store({ name: "store", transactionBytesMax: 99, deadlocks: "wound-wait" }, state, journal),
  };
}

test("a store confirms a step and frees its locks only once the step is durable, and a snapshot includes the step", async (t) => {
  for (const [steps, snapshots] of [
    [
      ["prepare", "commit"],
      ["prepare x,0 1", "commit x,1 0"],
    ],
    [["commitAlone"], ["change x,1 0"]],
  ]) {
    const { store, writes } = onJournal();
    await store.perform(id(2), put(1));
    let older = null;
    for (const step of steps) {
      const done = store[step](id(2), []);
      older ??= store.perform(id(1), get());
      t.deepEqual([await stateOf(done), await stateOf(older)], ["waits", "waits"]);
      writes.at(-1).resolve();
      await done;
    }
    t.deepEqual(
      [await stateOf(older), writes.map(({ kind, snapshot }) => `${kind} ${snapshot}`)],
      [1, snapshots],
    );
  }
});

test("a failed write leaves no change and no lock in a store", async (t) => {
  for (const step of ["prepare", "commitAlone"]) {
    const { store, writes } = onJournal();
    for (const operation of [{ op: "delete", key: "x" }, put(1, "new")])
      await store.perform(id(1), operation);
    const failed = t.throwsAsync(store[step](id(1), []));
    writes[0].reject(new Error("full"));
    await failed;
    if (step === "prepare") await store.abort(id(1));
    t.deepEqual([await stateOf(store.perform(id(2), get())), store.size, await store.recover()], [0, 1, []]);
    t.is(writes.at(-1).snapshot, step === "prepare" ? "x,0 0" : "new,1 0");
  }
});

test("an operation fails if its transaction ends or loses its locks just as it gets one", async (t) => {
  for (const interrupt of [(store) => store.abort(id(3)), (store) => store.perform(id(2), put(2))]) {
    const store = keyValues({ name: "store" });
    await store.perform(id(1), put(1));
    const waiting = stateOf(store.perform(id(3), get()));
    await Promise.all([store.abort(id(1)), interrupt(store)]);
    t.is(await waiting, "ConflictError");
    await t.throwsAsync(store.commitAlone(id(3)), { name: "ConflictError" });
  }
});

/** Two members of a replicated store. Their log loses the answer to a command while `log.fails` is set. */
async function replicas() {
  const [clock, log] = [new VirtualTime(), { index: 0, fails: false, lagging: undefined }];
  const join = async (_, { stateMachine }) => {
    log.machine ??= stateMachine;
    return {
      async propose(command) {
        const result = log.machine.apply(command, { index: ++log.index, time: 0, term: 1 });
        if (log.fails) throw new Error("There is no answer.");
        return result;
      },
      read: async (query, options) =>
        (options?.consistency === "stale" && log.lagging ? log.lagging : log.machine).query(query),
    };
  };
  const open = () =>
    openReplicatedKeyValues({ clock }, { name: "store", voters: ["a"], log: join, transactionBytesMax: 20 });
  const [a, b] = [await open(), await open()];
  const prepare = async (serial, ...operations) => {
    for (const operation of operations) await a.perform(id(serial), operation);
    return stateOf(a.prepare(id(serial), [{ node: "c", name: "other" }]));
  };
  return {
    clock,
    log,
    a,
    b,
    prepare,
    write: (serial, value) => prepare(serial, put(value)).then(() => a.commit(id(serial))),
  };
}

test("a replicated store commits no transaction that has read an outdated value", async (t) => {
  const { a, b, log, write, prepare } = await replicas();
  for (const serial of [1, 2, 3]) await b.perform(id(serial), get());
  await write(4, "new");
  await b.perform(id(3), put("own"));
  const ends = [b.perform(id(1), get()), b.prepare(id(2), []), b.prepare(id(3), [])];
  t.deepEqual(await Promise.all(ends.map(stateOf)), Array(3).fill("ConflictError"));
  log.lagging = { query: ({ op }) => op === "check" || { version: 0 } };
  // Only the reads after the first one may lag.
  await b.perform(id(5), { op: "get", key: "y" });
  t.deepEqual(
    [await b.perform(id(5), get()), await b.get("x"), await stateOf(b.prepare(id(5), []))],
    [undefined, "new", "ConflictError"],
  );
  log.lagging = undefined;
  t.deepEqual([await prepare(6, get()), await prepare(7, put(1))], ["yes", "ConflictError"]);
  await a.perform(id(8), { op: "delete", key: "x" });
  t.is(await a.perform(id(8), get()), undefined);
  await t.throwsAsync(a.perform(id(8), put("x".repeat(17))), { message: /transactionBytesMax/ });
});

test("a replicated store lets a reader wait for a prepared write, until the reader ends", async (t) => {
  const { a, b, clock, prepare } = await replicas();
  await prepare(1, put("new"));
  const [patient, aborted] = [2, 3].map((serial) => b.perform(id(serial), get()).catch(({ name }) => name));
  await clock.pass(1_000);
  await b.abort(id(3));
  await clock.pass(64);
  t.deepEqual([await stateOf(patient), await stateOf(aborted)], ["waits", "ConflictError"]);
  await a.commit(id(1));
  await clock.pass(64);
  t.is(await stateOf(patient), "new");
});

test("a replicated store keeps no lock after a lost answer, and another member can abort what a failed one has left", async (t) => {
  const { a, b, clock, log, prepare } = await replicas();
  log.fails = true;
  t.is(await prepare(1, put(1)), "Error");
  log.fails = false;
  const { apply } = log.machine;
  log.machine.apply = () => ok(false);
  await t.throwsAsync(a.abort(id(1)));
  log.machine.apply = apply;
  await a.abort(id(1));
  t.is(await prepare(2, put(2)), "yes");
  const found = [];
  for (const ms of [0, 999, 1]) found.push(await clock.pass(ms).then(() => b.recover()));
  t.deepEqual(found, [[], [], [{ transaction: id(2), participants: [{ node: "c", name: "other" }] }]]);
  await b.abort(id(2));
  t.is(await prepare(3, put(3)), "yes");
  await a.commit(id(3));
  await a.abort(id(2));
  await a.perform(id(4), get());
  await a.prepare(id(4), []);
  await b.recover();
  t.deepEqual(
    Object.keys(collectionSizes([a, b], [clock])).filter((name) => /#works|#firstSeen/.test(name)),
    [],
  );
});
