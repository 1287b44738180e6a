import { deepStrictEqual, ok } from "node:assert/strict";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { RecentIds } from "../../src/core/calls/recent-ids.ts";
import { noSessions, recall, remember } from "../../src/core/calls/sessions.ts";
import { lists, ObjectKeys, parseDue } from "../../src/core/keys.ts";
import { decodeMember, encodeMember, holdOf, Placement } from "../../src/core/placement.ts";
import { Draft } from "../../src/core/storage/draft.ts";
import { decodeRecord, newRecord, postponed } from "../../src/core/storage/record.ts";
import {
  covers,
  decodeRemoved,
  encodeRemoved,
  merged,
  removedOf,
  sequenceAfter,
} from "../../src/core/storage/removed-summary.ts";

const between = (min, max) => fc.integer({ min, max });
const hourMs = 3_600_000;

/** Performs the steps of a transaction on a map. */
function perform(store, steps) {
  for (const step of steps) {
    if (step.put) store.set(step.put, step.value);
    else if (typeof step.delete === "string") store.delete(step.delete);
    else
      for (const key of store.keys()) if (key >= step.delete.from && key < step.delete.to) store.delete(key);
  }
}

test("after each commit, the store has exactly the object's entries, and its index says when the object must wake", async (t) => {
  const situations = new Situations(
    ...["an entry is dropped before it is stored", "several stored entries are dropped", "an alarm moves"],
    ...[
      "a retry outlasts a call",
      "a new version keeps its alarm",
      "a deleted object returns",
      "a record is purged",
    ],
    "a record is one millisecond too young to be purged",
  );
  const call = fc.record({
    type: fc.constantFrom("call", "call", "call", "call", "delete", "id", "fail", "clean"),
    items: fc.nat(3),
    broadcasts: fc.nat(4),
    trimmed: fc.constantFrom(0, 0, 1, 3),
    alarmInMs: fc.constantFrom(undefined, undefined, undefined, null, 5, 70),
    isUpgraded: fc.constantFrom(false, false, false, true),
    commits: fc.boolean(),
    passedMs: fc.constantFrom(0, 1, hourMs - 1, hourMs),
  });
  const keys = new ObjectKeys("p/", "room", "a/b");
  const property = (calls, kept, base) => {
    const store = new Map();
    let [draft, now, revision] = [new Draft(keys, newRecord(base), 0), 1.7e12, 0];
    const empty = () => ({
      state: null,
      version: 0,
      alarm: null,
      retry: null,
      purgeAt: null,
      i: [],
      b: [],
      r: [],
      h: [],
      last: { i: 0, b: base, r: 0, h: 0 },
    });
    let model = empty();
    let stored = structuredClone(model);
    const append = (list, count, most = Number.POSITIVE_INFINITY) => {
      const added = Array.from({ length: count }, () => ++model.last[list]);
      model[list] = [...model[list], ...added].slice(-most);
      situations.reach("an entry is dropped before it is stored", count > most);
      return added.map((number) => `${list}${number}`);
    };
    const commit = () => {
      const { txn, record } = draft.commit(now, false);
      deepStrictEqual(txn.if, [[keys.record, "revision", "=", draft.revision]]);
      perform(store, txn.do);
      if (model.state !== null) model.purgeAt = null;
      else if (stored.state !== null) model.purgeAt = now + hourMs;
      const dueAt = model.retry?.[1] ?? model.alarm ?? model.purgeAt;
      situations.reach(
        "several stored entries are dropped",
        stored.i.filter((one) => !model.i.includes(one)).length > 1,
      );
      situations.reach("an alarm moves", !!stored.alarm && !!model.alarm && stored.alarm !== model.alarm);
      situations.reach(
        "a new version keeps its alarm",
        !!model.alarm && stored.alarm === model.alarm && stored.version < model.version,
      );
      situations.reach("a deleted object returns", stored.purgeAt !== null && model.state !== null);
      const exists = model.state !== null || dueAt !== null;
      const expected = [
        ...(exists ? [keys.record] : []),
        ...(dueAt === null ? [] : [keys.due(dueAt)]),
        ...lists.flatMap((list) => model[list].map((number) => keys.entry(list, number))),
      ];
      deepStrictEqual([...store.keys()].sort(), expected.sort());
      for (const list of ["i", "b"])
        for (const number of model[list])
          deepStrictEqual(store.get(keys.entry(list, number)), `${list}${number}`);
      if (dueAt !== null) {
        const due = parseDue("p/", { key: keys.due(dueAt), value: store.get(keys.due(dueAt)), revision });
        deepStrictEqual(due, {
          type: "room",
          name: "a/b",
          at: dueAt,
          version: model.version,
          lostAttempts: 0,
          revision,
        });
      }
      if (exists)
        deepStrictEqual([decodeRecord(store.get(keys.record)), record.state], [record, model.state]);
      else model = empty();
      draft = exists ? new Draft(keys, record, ++revision) : new Draft(keys, newRecord(base), 0);
      stored = structuredClone(model);
    };
    for (const { type, items, broadcasts, trimmed, alarmInMs, isUpgraded, commits, passedMs } of calls) {
      const exists = model.state !== null;
      if (type === "clean") {
        commit();
        now += passedMs;
        situations.reach("a record is one millisecond too young to be purged", model.purgeAt === now + 1);
        draft.cleanUp(now);
        if (model.purgeAt !== null && model.purgeAt <= now) {
          situations.reach("a record is purged");
          Object.assign(model, { purgeAt: null, b: [], r: [], h: [] });
        }
        commit();
      } else if (type === "id" && exists)
        draft.rememberId(...append("r", 1, kept), "ok", now, kept, append("h", items % 2));
      else if (type === "fail" && model.alarm !== null) {
        const failures = (model.retry?.[0] ?? 0) + 1;
        model.retry = [failures, now + Math.min(60_000, 1_000 * 2 ** (failures - 1))];
        draft.record = postponed(draft.record, now);
      } else if (type === "call" || (type === "delete" && stored.state !== null)) {
        const isDeleted = type === "delete";
        const isAlarmNew = isDeleted || alarmInMs !== undefined;
        if (isAlarmNew)
          Object.assign(model, { retry: null, alarm: !isDeleted && alarmInMs ? now + alarmInMs : null });
        situations.reach("a retry outlasts a call", model.retry !== null);
        const added = {
          items: append("i", isDeleted ? 0 : items),
          broadcasts: append("b", broadcasts, kept),
        };
        model.i = isDeleted ? [] : model.i.slice(trimmed);
        Object.assign(model, {
          state: isDeleted ? null : `${now}`,
          version: model.version + Number(isUpgraded),
        });
        const { version, state, alarm } = model;
        draft.apply(
          {
            version,
            state,
            absent: ["a"],
            alarm,
            isAlarmNew,
            firstItem: model.i[0] ?? model.last.i + 1,
            ...added,
          },
          kept,
        );
      }
      if (commits) commit();
    }
    commit();
  };
  await fc.assert(
    fc.property(fc.array(call, { maxLength: 30 }), between(1, 4), fc.constantFrom(0, 98), property),
    {
      numRuns: 150,
    },
  );
  t.deepEqual(situations.missed, []);
});

test("a call that was applied is never taken for a new one, however many processes call, and however late it returns", async (t) => {
  const situations = new Situations("known", "below the floor", "evicted by others", "evicted by time");
  const step = fc.record({
    process: fc.nat(),
    waitsFor: fc.nat(2),
    again: fc.nat(),
    passedMs: fc.constantFrom(0, 0, 0, 0, 10, 450_000),
  });
  const property = (steps, processes, revisionsPerCall) => {
    let [sessions, now, revision] = [noSessions, 1.7e12, 5_000];
    const [applied, latest] = [[], new Map()];
    for (const { process, waitsFor, again, passedMs } of steps) {
      now += passedMs;
      revision += revisionsPerCall;
      const session = `${processes > 64 ? applied.length % processes : process % processes}`;
      const { number: before = 0, floor: lowest = 0 } = latest.get(session) ?? {};
      const call = {
        session,
        number: before + 1,
        floor: Math.max(lowest, before + 1 - waitsFor),
        since: revision,
      };
      deepStrictEqual(recall(sessions, call), undefined, "a new call is refused");
      // The record stores the sessions as JSON.
      sessions = JSON.parse(JSON.stringify(remember(sessions, call, `${applied.length}`, now)));
      applied.push({ ...call, at: now });
      latest.delete(session);
      latest.set(session, call);
      ok(sessions.open.length <= 64 && sessions.open.at(-1).calls.length <= 3, "outcomes pile up");

      const index = again % applied.length;
      const old = applied[index];
      const outcome = recall(sessions, old);
      const isAwaited = old.number >= latest.get(old.session).floor;
      const isCrowded = applied.length - index > 64;
      const isOld = old.at < now - 900_000 && old.since < revision - 1_000;
      ok(
        outcome === `${index}` || (outcome === null && (!isAwaited || isCrowded || isOld)),
        `call ${index} has ${outcome}`,
      );
      situations.reach(
        outcome ? "known" : !isAwaited ? "below the floor" : isOld ? "evicted by time" : "evicted by others",
      );
    }
  };
  const steps = fc.array(step, { minLength: 20, maxLength: 120 });
  await fc.assert(fc.property(steps, fc.constantFrom(1, 3, 20, 70), fc.constantFrom(1, 400), property), {
    numRuns: 50,
  });
  t.deepEqual(situations.missed, []);
});

test("an id that was used is never taken for a new one, also after the object has moved", async (t) => {
  const situations = new Situations("only the fingerprint is left", "moved with several blocks");
  const step = fc.tuple(fc.nat(), fc.constantFrom(false, false, false, true));
  const property = (steps, kept) => {
    let ids = new RecentIds(false);
    const draft = new Draft(new ObjectKeys("", "room", "a"), newRecord(0), 0);
    for (const [i, [again, moves]] of steps.entries()) {
      const now = 1.7e12 + i;
      deepStrictEqual(
        [ids.recall(`${i}`, undefined), ids.recall(`${i}`, now)],
        [undefined, undefined],
        "a new id",
      );
      draft.rememberId(`${i}`, `result\n${i}`, now, kept, ids.add(`${i}`, `result\n${i}`, now, kept));
      if (moves) {
        ids = new RecentIds(i >= kept);
        for (const block of draft.added.h) ids.readBlock(block);
        for (const entry of draft.added.r.slice(-kept)) ids.readEntry(entry);
        situations.reach("moved with several blocks", draft.added.h.length > 1);
      }
      const old = again % (i + 1);
      situations.reach("only the fingerprint is left", old <= i - kept);
      deepStrictEqual(ids.recall(`${old}`, undefined), old > i - kept ? `result\n${old}` : null);
    }
    ok(draft.added.h.length <= steps.length / (kept + 1) + 1, "most calls write no block");
  };
  await fc.assert(fc.property(fc.array(step, { maxLength: 30 }), between(1, 6), property));
  t.deepEqual(situations.missed, []);
});

test("the summary of removed objects covers each of them, in whatever order they are merged", async (t) => {
  const removal = fc.tuple(fc.constantFrom("a", "b", "c"), between(-1, 20), fc.nat(9));
  await fc.assert(
    fc.property(fc.array(removal, { maxLength: 8 }), removal, (all, [name, since, sequence]) => {
      const summary = all.reduce(
        (sum, one) => decodeRemoved(encodeRemoved(merged([sum, removedOf(...one)]))),
        merged([]),
      );
      const highest = Math.max(0, ...all.filter((one) => one[0] === name).map((one) => one[2]));
      const latest = Math.max(-1, ...all.map((one) => one[1]));
      t.deepEqual(
        [summary.since, sequenceAfter(summary, name), covers(summary, removedOf(name, since, sequence))],
        [latest, highest, since <= latest && sequence <= highest],
      );
    }),
  );
});

test("all nodes place an object on the same node, which has its version, and which stays if another node can", async (t) => {
  const situations = new Situations(
    "no node is able",
    "only a leaving node is able",
    "two nodes hold it",
    "its holder is too old",
  );
  const node = fc.record({
    version: fc.nat(3),
    isLeaving: fc.boolean(),
    holds: fc.constantFrom(false, false, true),
  });
  const property = (nodes, isWorkflow, version, name) => {
    const members = nodes.map(({ version, isLeaving, holds }, i) => ({
      ...{ id: `n${i}`, session: "s", isLeaving, seen: 7 },
      versions: new Map(version > 0 ? [["room", version]] : []),
      workflows: new Set(isWorkflow ? ["room"] : []),
      held: new Set([holdOf("room", holds ? name : "other")]),
    }));
    const versionOf = ({ versions }) => versions.get("room") ?? 0;
    const newestOf = (some) => Math.max(0, ...some.map(versionOf));
    // A run whose version no node has goes to an older node, which blocks it.
    const able = members.filter(
      (one) => versionOf(one) >= Math.max(1, isWorkflow ? Math.min(version, newestOf(members)) : version),
    );
    const staying = able.some((one) => !one.isLeaving) ? able.filter((one) => !one.isLeaving) : able;
    const homes = staying.filter((one) => !isWorkflow || versionOf(one) === newestOf(staying));
    const holders = able.filter(({ held }) => held.has(holdOf("room", name)));
    situations.reach("no node is able", able.length === 0);
    situations.reach("only a leaving node is able", staying[0]?.isLeaving === true);
    situations.reach("two nodes hold it", holders.length > 1);
    situations.reach(
      "its holder is too old",
      holders.length === 0 && nodes.some((one) => one.holds && one.version > 0),
    );
    const [one, other] = [members, members.toReversed()].map(
      (all) =>
        new Placement(
          new Map(all.map((member) => [member.id, decodeMember(member.id, encodeMember(member))])),
        ),
    );
    // The answer for another version is cached first.
    other.owner("room", name, 1 + (version % 3));
    const home = one.home("room", name, version);
    deepStrictEqual(home, homes.find(({ id }) => id === home?.id) ?? homes[0]);
    for (const placement of [one, other])
      deepStrictEqual(placement.owner("room", name, version), holders[0] ?? home);
    deepStrictEqual(
      [one.newest("room"), one.isWorkflow("room")],
      [newestOf(members), isWorkflow && newestOf(members) > 0],
    );
  };
  await fc.assert(
    fc.property(fc.array(node, { maxLength: 5 }), fc.boolean(), between(1, 3), fc.string(), property),
    { numRuns: 300 },
  );
  t.deepEqual(situations.missed, []);
});
