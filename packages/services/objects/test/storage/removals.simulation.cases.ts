// How deleted objects leave the store, also if the store is full or has shards.

import { reserveShare } from "@coterie/node-kit";
import { apiOf } from "@coterie/store/internal/face";
import test from "ava";
import { RecentIds } from "../../src/core/calls/recent-ids.ts";
import { noSessions, remember } from "../../src/core/calls/sessions.ts";
import { noRecord, purgeTime } from "../../src/core/storage/record.ts";
import { sweepDeleted } from "../../src/legacy/deleted-records.ts";
import { Committer } from "../../src/node/storage/committer.ts";
import { Removals } from "../../src/node/storage/removals.ts";
import { onObjects, upTo } from "../support/store.ts";

test("removals: the record of a run stays for an hour if a retry or an id may still need it", (t) => {
  const after = (...calls) => {
    let sessions = noSessions;
    for (const [session, at, isRetry] of calls)
      sessions = remember(sessions, { session, number: at, floor: 0, since: 0, isRetry }, "0=", at);
    return { ...noRecord, sessions };
  };
  for (const [record, isRun, wanted] of [
    [after(), true, 50_000],
    [after(["a", 1]), true, 50_000],
    [after(["a", 40_000], ["b", 30_000]), true, 70_000],
    [after(["a", 9e9]), true, 80_000],
    [after(["a", 1, true], ["a", 2]), true, 3_600_002],
    [{ ...after(["a", 1]), r: [1, 1, 1] }, true, 3_600_001],
    [after(), false, 3_650_000],
  ])
    t.is(purgeTime(record, 50_000, isRun), wanted);
});

test("removals: a repeated id is refused if it may be older than what the object knows, with a margin for clocks", (t) => {
  const ids = new RecentIds(true);
  ids.add("first", "0=", 100_000, 1);
  for (const id of ["second", "third"]) {
    t.deepEqual(
      [105_000, 105_001, undefined].map((firstAt) => ids.recall("other", firstAt)),
      [null, undefined, undefined],
    );
    ids.add(id, "0=", 200_000, 1);
  }
});

test("removals: many objects can be deleted at once in a full store", (t) => {
  const methods = {
    fill: (object) => object.items.add("x".repeat(3_000)),
    remove: (object) => object.delete(),
  };
  return onObjects(
    () => ({ box: { initial: 0, methods } }),
    {},
    async ({ objects, store }) => {
      const all = (method) => Promise.all(upTo(6).map((name) => objects.call("box", `${name}`, method)));
      await all("fill");
      await apiOf(store).propose({ type: "limit", bytesMax: store.metrics().store_bytes });
      await all("remove");
      t.deepEqual(await objects.list("box"), []);
    },
  );
});

test("removals: with shards, objects share no transaction, and each has its own share of the reserve", async (t) => {
  const sent = [];
  const txn = async ({ do: steps }) => ({
    succeeded: true,
    revision: sent.push([steps.length, reserveShare()]),
  });
  const committer = new Committer({
    host: {},
    store: { txn },
    isSharded: true,
    counters: {},
    stopped: new AbortController().signal,
  });
  const shares = [1, 0.5, 0, 0];
  await Promise.all(shares.map((share) => committer.commit({ if: [], do: [{ delete: "a" }] }, share)));
  t.deepEqual(
    sent,
    shares.map((share) => [1, share]),
  );
});

test("removals: a summary is read again after each change of the store, and with shards always from the leader", async (t) => {
  for (const [isSharded, wanted] of [
    [false, ["stale", "stale"]],
    [true, [undefined, undefined, undefined]],
  ]) {
    const reads = [];
    const store = { get: async (_, { consistency }) => reads.push(consistency) && null };
    const removals = new Removals({ store, isSharded, wiring: { address: "n1" }, options: { prefix: "" } });
    for (store.revision of [1, 1, 2]) await removals.read("box");
    t.deepEqual(reads, wanted);
  }
});

test("removals: only the first listed node sweeps", async (t) => {
  const store = {
    get: async () => null,
    range: async () => ({ entries: [], rest: null }),
    put: async () => {},
  };
  const sweeps = (isListed, ...members) =>
    sweepDeleted(
      { host: { id: "b" }, store, options: { prefix: "" } },
      { isListed, placement: { members: new Map(members.entries()) } },
    );
  const [earlier, later] = [
    { id: "a", seen: 1 },
    { id: "c", seen: 1 },
  ];
  t.deepEqual(
    [await sweeps(true, later), await sweeps(false), await sweeps(true, earlier)],
    [true, false, false],
  );
});
