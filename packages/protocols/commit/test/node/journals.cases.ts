// A journal's snapshot counts only once the older segments are gone. So these tests fill or damage segments.
import { deepEqual, equal } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { openKeyValues } from "../../src/index.ts";
import { identityAfterUpgrade } from "../../src/legacy/unmarked-log.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";
import { identityOf } from "../../src/node/log-identity.ts";
import { diskHost } from "../support/disk-host.ts";

const id = (serial) => transactionId({ node: "a", log: "log", startedAt: 1_000 + serial, serial });

/** A host with a journal in `folder`. */
function hostWith(folder) {
  const host = diskHost();
  const { disk } = host;
  let scrub = null;
  host.health = {
    scrub(steps) {
      scrub = steps;
      return () => {};
    },
    damaged() {},
    repaired() {},
  };
  const segments = async () => (await disk.list(folder)).filter((name) => name.endsWith(".journal")).sort();
  /** Destroys the oldest segment, and lets the journal replace it. */
  const repair = async () => {
    const [oldest] = await segments();
    {
      await using file = await disk.open(`${folder}/${oldest}`);
      await file.write(0, [new Uint8Array(8_192).fill(255)]);
    }
    for await (const _ of scrub());
    equal((await segments()).includes(oldest), false);
  };
  return { host, segments, repair };
}

test("a coordinator's log keeps each kind of record through compactions, repairs and restarts [slow]", async (t) => {
  const kinds = ["commits", "promises", "heuristics", "memberships", "keys"];
  const situations = new Situations(
    ...kinds.flatMap((kind) => [`${kind} in a repair`, `${kind} in a compaction`]),
    "a horizon discards a membership",
    "a horizon spares an undecided membership",
  );
  await forEachSeed(2, async ({ between, pick, isLikely, isFirst }) => {
    const { host, segments, repair } = hostWith("commit/decisions");
    let log = await CoordinatorLog.open(host, 1_000, 8);
    const { name } = log.identity;
    const model = Object.fromEntries(kinds.map((kind) => [kind, new Map()]));
    let horizon = 0;
    const append = ($case, value) => log.append([{ kind: { $case, value } }]);
    const check = () => {
      deepEqual([log.identity.name, log.horizon], [name, horizon]);
      for (const kind of ["commits", "promises", "heuristics", "memberships"])
        deepEqual(log[kind], model[kind], kind);
      for (const [key, transaction] of model.keys) equal(log.keyed(key), transaction);
    };
    const restart = async (after) => {
      await log[Symbol.asyncDispose]();
      log = await CoordinatorLog.open(host, 1_000, 8);
      check();
      if (after) for (const kind of kinds) situations.reach(`${kind} in ${after}`, model[kind].size > 0);
    };
    const participants = [{ node: "b", name: "stock" }];
    const anyHeuristic = () => ({
      transaction: id(between(0, 2)),
      participant: pick(["stock", "orders"]),
      commit: isLikely(0.5),
    });
    const steps = {
      promised(transaction) {
        const value = { transaction, participants, key: "", superior: id(999) };
        model.promises.set(transaction, value);
        return value;
      },
      commit(fresh) {
        const promise = isLikely(0.3) ? [...model.promises.values()][0] : undefined;
        const value = promise ?? { transaction: fresh, participants, key: `key ${fresh}`, superior: "" };
        model.promises.delete(value.transaction);
        model.commits.set(value.transaction, value);
        if (value.key !== "") model.keys.set(value.key, fresh);
        return value;
      },
      ended(fresh) {
        const transaction = pick([fresh, ...model.commits.keys(), ...model.promises.keys()]);
        model.commits.delete(transaction);
        model.promises.delete(transaction);
        return transaction;
      },
      heuristic() {
        const value = anyHeuristic();
        model.heuristics.set(`${value.participant}/${value.transaction}`, value);
        return value;
      },
      settled() {
        const value = anyHeuristic();
        model.heuristics.delete(`${value.participant}/${value.transaction}`);
        return value;
      },
      membership(transaction, step) {
        const standing = { elected: step, attempt: 1, commit: true };
        const value = {
          transaction,
          members: ["a", "b"],
          standing,
          decided: isLikely(0.5),
          unsure: step % 2 === 0,
        };
        model.memberships.set(transaction, value);
        return value;
      },
      horizon(_, step) {
        horizon = Math.max(horizon, 1_000 + step - between(1, 4));
        for (const [transaction, { standing, decided }] of model.memberships) {
          if (1_000 + standing.elected > horizon) continue;
          situations.reach(
            decided ? "a horizon discards a membership" : "a horizon spares an undecided membership",
          );
          if (decided) model.memberships.delete(transaction);
        }
        return horizon;
      },
    };
    for (let step = 1; step <= 90; step++) {
      const kind = pick(Object.keys(steps));
      await append(kind, steps[kind](id(step), step));
      check();
      if (isLikely(0.05)) await restart();
      if (step % 40 > 0) continue;
      await repair();
      await restart("a repair");
    }
    if (!isFirst) return;
    for (const kind of ["promised", "heuristic", "membership"]) await append(kind, steps[kind](id(91), 91));
    const [oldest] = await segments();
    for (let i = 0; i < 17; i++) await append("ended", "x".repeat(1_000_000));
    for (let i = 0; i < 1_000 && (await segments())[0] === oldest; i++) await append("ended", id(0));
    t.not((await segments())[0], oldest);
    await restart("a compaction");
  });
  t.deepEqual(situations.missed, []);
});

test("a coordinator's log forgets the key with the oldest commit, also after a repair", async (t) => {
  const { host, repair } = hostWith("commit/decisions");
  let log = await CoordinatorLog.open(host, 3);
  const commit = (key, serial) =>
    log.append([
      { kind: { $case: "commit", value: { transaction: id(serial), participants: [], key, superior: "" } } },
      { kind: { $case: "ended", value: id(serial) } },
    ]);
  for (const [serial, key] of ["a", "b", "a", "c", ""].entries()) await commit(key, serial);
  await repair();
  await log[Symbol.asyncDispose]();
  log = await CoordinatorLog.open(host, 3);
  await commit("d", 5);
  t.deepEqual(
    ["a", "b", "c", "d", ""].map((key) => log.keyed(key)),
    [id(2), undefined, id(3), id(5), undefined],
  );
});

const openStore = (host) => openKeyValues(host, { name: "store" });
const isBlocked = (promise) =>
  Promise.race([promise.then(() => false), new Promise((resolve) => setImmediate(resolve, true))]);

for (const size of [1, 64, 129])
  test(`a store with ${size} keys keeps its data, votes and locks through repairs and restarts`, async (t) => {
    const { host, repair } = hostWith("commit/stores/store");
    let store = await openStore(host);
    const data = new Map(Array.from({ length: size }, (_, i) => [`key ${i}`, i]));
    const change = async (serial, changes) => {
      for (const [key, value] of changes)
        await store.perform(
          id(serial),
          value === undefined ? { op: "delete", key } : { op: "put", key, value },
        );
    };
    const restart = async (prepared) => {
      await store[Symbol.asyncDispose]();
      store = await openStore(host);
      t.is(store.size, data.size);
      t.deepEqual(new Map([...data.keys()].map((key) => [key, store.peek(key)])), data);
      const participants = [{ node: "b", name: "stock" }];
      t.deepEqual(
        await store.recover(),
        prepared.map((serial) => ({ transaction: id(serial), participants })),
      );
    };
    const prepare = (serial) => store.prepare(id(serial), [{ node: "b", name: "stock" }]);
    await change(1, [...data, ["gone", 1]]);
    await store.commitAlone(id(1));
    await change(2, [["gone", undefined]]);
    await store.commitAlone(id(2));
    await store.perform(id(3), { op: "get", key: "read" });
    await change(3, Object.entries({ "key 0": undefined, added: "" }));
    await prepare(3);
    await change(4, [["aborted", 1]]);
    await prepare(4);
    await restart([3, 4]);
    await repair();
    await restart([3, 4]);

    t.false(await isBlocked(store.perform(id(5), { op: "get", key: "read" })));
    const waiting = [change(5, [["read", 1]]), store.perform(id(6), { op: "get", key: "key 0" })];
    t.deepEqual(await Promise.all(waiting.map(isBlocked)), [true, true]);
    await store.abort(id(4));
    await store.commit(id(3));
    await Promise.all(waiting);
    data.set("added", "").delete("key 0");
    await restart([]);
    await repair();
    await restart([]);
  });

test("a store whose values do not fit into one segment compacts its journal [slow]", async (t) => {
  const { host, segments } = hostWith("commit/stores/store");
  let store = await openStore(host);
  let serial = 0;
  const put = async (key, value) => {
    await store.perform(id(++serial), { op: "put", key, value });
    await store.commitAlone(id(serial));
  };
  const large = "x".repeat(1_000_000);
  for (let i = 0; i < 18; i++) await put(`large ${i}`, large);
  const [oldest] = await segments();
  for (let i = 0; i < 1_100; i++) await put("small", i);
  await store[Symbol.asyncDispose]();
  t.not((await segments())[0], oldest);
  store = await openStore(host);
  t.deepEqual([store.size, store.peek("small"), store.peek("large 0") === large], [19, 1_099, true]);
});

test("a store answers a prepare and both kinds of commit only after a sync", async (t) => {
  const host = diskHost();
  const open = host.disk.open.bind(host.disk);
  let syncs = 0;
  host.disk.open = async (path, options) =>
    Object.assign(await open(path, options), {
      sync: () => new Promise(setImmediate).then(() => void syncs++),
    });
  await using store = await openStore(host);
  for (const [serial, steps] of [["prepare", "commit"], ["commitAlone"]].entries()) {
    await store.perform(id(serial), { op: "put", key: "x", value: serial });
    for (const step of steps) {
      const before = syncs;
      await store[step](id(serial), []);
      t.true(syncs > before, step);
    }
  }
});

test("a coordinator's log keeps its age and its latest commits, and other commits displace no unverified one", async (t) => {
  const { host, repair } = hostWith("commit/decisions");
  const first = await CoordinatorLog.open(host, 1);
  const append = ($case, value) => first.append([{ kind: { $case, value } }]);
  await append("identity", { ...first.identity, createdAt: 1_234 });
  await append("unverified", { transactions: [id(0)] });
  await append("latest", { transactions: Array.from({ length: 16_386 }, (_, serial) => id(serial)) });
  await append("commit", {
    transaction: id(20_000),
    participants: [{ node: "b", name: "store" }],
    key: "",
    superior: "",
  });
  await append("ended", id(20_000));
  await repair();
  await first[Symbol.asyncDispose]();
  await using log = await CoordinatorLog.open(host, 1);
  t.is(log.identity.createdAt, 1_234);
  t.deepEqual(
    [0, 1, 2, 20_000].map((serial) => log.hasCommitted(id(serial))),
    [true, false, true, true],
  );
});

test("a restored log of 1.x counts as a copy at any later start, unless its node has coordinated with it since", (t) => {
  const host = { id: "a", restoredAt: 5, epoch: 7, random: { uint32: () => 1 }, clock: { wall: () => 9 } };
  const nameWith = (node, epoch) => {
    const ids = [transactionId({ node, log: "old", startedAt: 1, serial: epoch * 2 ** 31 })];
    const found = identityAfterUpgrade(host, { name: "old", createdAt: 1 }, ids, [], 9);
    return identityOf(host, found, { acceptors: [], isVoter: false }).name;
  };
  t.deepEqual([nameWith("a", 4), nameWith("b", 6), nameWith("a", 5)], ["1", "1", "old"]);
});

test("the roles of the upgrade count as unchanged, and later ones as new", (t) => {
  const host = { id: "a", clock: { wall: () => 9 } };
  const upgrade = (roles) =>
    identityOf(
      host,
      identityAfterUpgrade(host, { name: "old", createdAt: 1 }, [], roles.acceptors, 5),
      roles,
    );
  const [both, neither] = [
    { acceptors: ["a"], isVoter: true },
    { acceptors: [], isVoter: false },
  ];
  t.like(identityOf(host, upgrade(both), both), { acceptorsChangedAt: 0, isUpgradedVoter: true });
  t.like(identityOf(host, upgrade(neither), both), { acceptorsChangedAt: 9, isUpgradedVoter: false });
});
