// The parts around the objects, with more work than fits into one page or batch, on a store whose calls overlap with changes.
import { deepEqual, equal, ok } from "node:assert/strict";
import { BusyError } from "@coterie/host";
import { StoreLimitError } from "@coterie/store";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Calls } from "../src/client/calls.ts";
import { ObjectKeys } from "../src/core/keys.ts";
import { Draft } from "../src/core/storage/draft.ts";
import { dueAt, encodeRecord, newRecord, noRecord } from "../src/core/storage/record.ts";
import { PresenceLists } from "../src/gateway/presence-lists.ts";
import { PresenceWriter } from "../src/gateway/presence-writer.ts";
import { createObjects } from "../src/index.ts";
import { sweepDeleted } from "../src/legacy/deleted-records.ts";
import { Committer } from "../src/node/storage/committer.ts";
import { limitedWarnings } from "../src/node/warnings.ts";
import { defineWorkflow } from "../src/workflows/index.ts";
import { StrandedAlarms } from "../src/workflows/without-worker/stranded-alarms.ts";
import { onStore, upTo } from "./support/store.ts";

test("crowds: each subscriber gets all broadcasts in order, at any pace, and without a later one", async (t) => {
  const situations = new Situations("a broadcast during a reading", "a failed reading", "a failed watch");
  for (const seed of upTo(3))
    await onStore(seed, async ({ host, store, below, pick, pause, replaced }) => {
      let sent = 0;
      const slow = replaced({
        async txn(txn, wait) {
          if (!txn.do.some((step) => step.range)) return store.txn(txn, wait);
          const [result, before] = [await store.txn(txn, wait), sent];
          await pause(pick(0, 8, 20));
          situations.reach("a broadcast during a reading", sent > before);
          if (below(12) > 0) return result;
          situations.reach("a failed reading");
          throw new BusyError("The store is busy.");
        },
        watch(keys, options) {
          const changes = store.watch(keys, options);
          if (!keys.prefix.endsWith("data/")) return changes;
          return (async function* () {
            for await (const change of changes) {
              if (seed === 0 && below(60) === 0) break;
              yield change;
            }
            situations.reach("a failed watch", !options.signal.aborted);
            throw new Error("The watch has failed.");
          })();
        },
      });
      const send = (object, count) => upTo(count).map(() => object.broadcast(object.sequence + 1)).length;
      const room = { initial: {}, methods: { send } };
      await using objects = await createObjects(host, slow, { room });
      const readers = [];
      const subscribe = () => {
        const after = pick(undefined, sent, Math.max(0, sent - pick(1, 32, 33, 64)));
        const reader = { got: [], subscription: objects.subscribe("room", "a", { after }) };
        const paceMs = pick(0, 0, 1);
        reader.done = (async () => {
          reader.after = await reader.subscription.ready;
          for await (const { sequence, message } of reader.subscription) {
            reader.got.push(sequence === message && sequence);
            if (paceMs > 0) await pause(paceMs);
          }
        })().catch((error) => reader.got.push(error.code));
        readers.push(reader);
      };
      for (let round = 0; round < 14; round++) {
        while (readers.length > pick(0, 3)) await readers.shift().subscription.return();
        for (let steps = 1 + below(2); steps > 0; steps--) {
          subscribe();
          await pause(pick(0, 2));
          sent += await objects.call("room", "a", "send", [pick(1, 1, 1, 2, 32, 33)]);
        }
        await pause(1_500);
        for (const { got, after } of readers) deepEqual(got, upTo(sent - after, after + 1));
      }
    });
  t.deepEqual(situations.missed, []);
});

test("crowds: alarms run once and without a poll, also beyond a page, or if they are set during a reading", async (t) => {
  await onStore("alarms", async ({ host, store, pause, replaced }) => {
    let [running, runningMax, isReading] = [0, 0, false];
    const rung = [];
    const slow = replaced({
      async range(keys, options) {
        const page = await store.range(keys, options);
        isReading = true;
        await pause(5);
        isReading = false;
        return page;
      },
    });
    const bell = {
      initial: {},
      methods: {
        set(object, at, rings, ringMs) {
          Object.assign(object.state, { rings, ringMs });
          object.setAlarm({ at });
        },
      },
      async onAlarm(object) {
        rung.push(object.name);
        runningMax = Math.max(runningMax, ++running);
        await pause(object.state.ringMs);
        running--;
        if (--object.state.rings > 0) object.setAlarm({ afterMs: 0 });
      },
    };
    await using objects = await createObjects(host, slow, { bell });
    const set = (name, at, ...more) => objects.call("bell", name, "set", [Math.floor(at), ...more]);
    const [names, at] = [upTo(260, 100).map(String), host.clock.wall() + 100];
    await Promise.all(names.map((name, i) => set(name, at + (i % 3), i % 64 === 0 ? 3 : 1, 60)));
    await pause(600);
    const wanted = names.flatMap((name, i) => (i % 64 === 0 ? [name, name, name] : [name]));
    t.deepEqual([rung.splice(0).sort(), runningMax], [wanted, 256]);
    for (const inMs of [-5_000, 0, 3, 30]) {
      await set("first", host.clock.wall(), 1, 0);
      while (!isReading) await pause(0.5);
      await set("second", host.clock.wall() + inMs, 1, 0);
      await pause(80);
      t.deepEqual(rung.splice(0).sort(), ["first", "second"], `in ${inMs} ms`);
    }
    await pause(3_000);
    t.deepEqual([rung, (await store.range({ prefix: "$objects/due/" })).entries], [[], []]);
  });
});

test("crowds: transactions that share a commit get their own outcome, and take effect at most once", async (t) => {
  const situations = new Situations("shared", "alone after a failure", "unknown", "oversized");
  await onStore("commits", async ({ host, below, pick, pause }) => {
    const [applied, tried] = [new Map(), new Set()];
    const txn = async ({ if: conditions, do: steps }) => {
      const all = conditions.map(([own]) => own);
      const bytes = steps.reduce((sum, { put, value }) => sum + put.length + value.length, 0);
      ok(all.length === 1 || (steps.length <= 512 && bytes <= 131_072), "the transaction is too large");
      deepEqual(
        steps,
        all.flatMap((own) => own.steps),
      );
      situations.reach("oversized", bytes > 131_072);
      situations.reach("alone after a failure", tried.has(all[0]));
      for (const own of all) tried.add(own);
      await pause(below(4));
      if (all.some(({ kind }) => kind === "refused"))
        throw Object.assign(new Error("refused"), { mayCommit: false });
      if (all.some(({ kind }) => kind === "stale")) return { succeeded: false, revision: applied.size };
      const revision = applied.size + 1;
      for (const own of all) applied.set(own, applied.has(own) ? "twice" : revision);
      situations.reach("shared", all.length > 1);
      if (below(6) > 0) return { succeeded: true, revision };
      situations.reach("unknown", all.length > 1);
      throw pick(new Error("unknown"), Object.assign(new Error("unknown"), { mayCommit: true }));
    };
    const committer = new Committer({
      host,
      store: { txn },
      counters: {},
      stopped: new AbortController().signal,
    });
    const commit = async (_, i) => {
      await pause(below(100));
      const [count, length] = pick([1, 1], [1, 1], [1, 1], [256, 1], [513, 1], [1, 65_000], [1, 140_000]);
      const own = { kind: pick("stale", "refused", ...upTo(8)) };
      own.steps = new Array(count).fill({ put: `${i}`, value: "x".repeat(length) });
      const outcome = await committer
        .commit({ if: [[own]], do: own.steps }, false)
        .catch(({ message }) => message);
      if (own.kind === "stale" || own.kind === "refused")
        equal(outcome, own.kind === "stale" ? undefined : "refused");
      else
        ok(
          Number.isInteger(applied.get(own)) && [applied.get(own), "unknown"].includes(outcome),
          `${outcome}`,
        );
    };
    await Promise.all(upTo(250).map(commit));
  });
  t.deepEqual(situations.missed, []);
});

test("crowds: calls that together exceed a transaction all commit, and long lists have everything once", async (t) => {
  await onStore("lists", async ({ host, store, replaced }) => {
    const bounded = replaced({
      txn: (txn, wait) =>
        txn.do.length > 2_100 || JSON.stringify(txn).length > 2 ** 19
          ? Promise.reject(new StoreLimitError("The transaction is too large."))
          : store.txn(txn, wait),
    });
    const methods = {
      add: (object, count, length) => upTo(count).map(() => object.items.add("x".repeat(length))).length,
      answer: (object, length) => `${++object.state.answers}`.padEnd(length),
      numbers: async (object, after) =>
        (await object.items.page({ after, limit: 1_000 })).map((one) => one.number),
    };
    const flow = defineWorkflow({ run: async (_, input) => input });
    await using objects = await createObjects(host, bounded, {
      box: { initial: { answers: 0 }, methods },
      flow,
    });
    const call = (method, ...values) => objects.call("box", "a", method, values);
    await Promise.all([
      ...upTo(6).map(() => call("add", 1, 100_000)),
      ...upTo(8).map(() => call("add", 300, 0)),
    ]);
    t.deepEqual([await call("numbers", 6), await call("numbers", 2_006)], [upTo(1_000, 7), upTo(400, 2_007)]);
    const answers = await Promise.all(upTo(6).map(() => call("answer", 100_000)));
    t.deepEqual(answers.map(Number), upTo(6, 1));
  });
});

test("crowds: more deleted items than one commit may remove leave the store in several commits", (t) => {
  const keys = new ObjectKeys("", "box", "a");
  for (const count of [10_000, 10_001, 10_002, 20_001]) {
    let draft = new Draft(keys, { ...noRecord, state: "0", i: [1, 1, count + 1] }, 1);
    draft.apply({ version: 1, state: "0", alarm: null, firstItem: count + 1, items: [], broadcasts: [] }, 1);
    for (let first = 1; first <= count; first += 10_000) {
      const last = Math.min(count, first + 9_999);
      const { txn, record } = draft.commit(5, false);
      const deleted = last === first ? keys.entry("i", first) : keys.entries("i", first, last);
      t.deepEqual([txn.do[0], dueAt(record)], [{ delete: deleted }, last < count ? 0 : null]);
      draft = new Draft(keys, record, 2);
      draft.cleanUp(5);
    }
  }
});

test("crowds: the sweep for old records reads all pages, keeps revived objects, and is repeated after a failure", async (t) => {
  await onStore("leftovers", async ({ host, store }) => {
    const all = upTo(310, 100).map((name) => new ObjectKeys("p/", "box", `${name}`));
    const recordOf = (i) => encodeRecord({ ...newRecord(3), state: i % 7 === 0 ? "0" : null });
    await store.txn({ do: all.map(({ record }, i) => ({ put: record, value: recordOf(i) })) });
    const summed = new Set();
    let isFull = true;
    const add = async ({ name, record }) => {
      if (name === "101" && isFull) throw new Error("full");
      if (name === "301") await store.put(record, recordOf(0));
      summed.add(name);
    };
    const parts = { host, store, options: { prefix: "p/" } };
    const sweep = () => sweepDeleted(parts, { isListed: true, placement: { members: new Map() } }, { add });
    const left = async () => (await store.range({ prefix: "p/data/" })).entries.map(({ key }) => key);
    const kept = (...more) =>
      all.filter((_, i) => i % 7 === 0 || more.includes(i)).map(({ record }) => record);
    t.deepEqual([await sweep().catch(({ message }) => message), await left()], ["full", kept(1, 201)]);
    isFull = false;
    t.deepEqual([await sweep(), await left(), summed.size], [true, kept(201), 265]);
  });
});

test("crowds: stranded and parked alarms of all types are counted, and warnings come again after a while", async (t) => {
  await onStore("stranded", async ({ store }) => {
    let now = 0;
    const warnings = [];
    const host = { clock: { now: () => now, wall: () => 50_000 }, warn: (text) => warnings.push(text) };
    const times = [1, 39_999, 40_000, 8.64e15 + 1];
    const due = (type) => times.map((at) => ({ put: new ObjectKeys("p/", type, "x").due(at), value: "1" }));
    await store.txn({ do: ["a", "a-b", "known", "z"].flatMap(due) });
    const registry = { isListed: true, placement: { home: (type) => type === "known" } };
    const alarms = new StrandedAlarms({ host, store, options: { prefix: "p/" } }, registry);
    for (const [at, count] of [
      [0, 3],
      [3_599_999, 0],
      [3_600_000, 3],
    ]) {
      now = at;
      await alarms.check();
      t.deepEqual([alarms.stranded, alarms.parked, warnings.splice(0).length], [6, 4, count]);
    }
    const warn = limitedWarnings(host);
    for (const [passedMs, count] of [
      [0, 20],
      [59_999, 0],
      [1, 20],
    ]) {
      now += passedMs;
      for (const i of upTo(24)) warn(`${i % 2}`, "text");
      t.is(warnings.splice(0).length, count);
    }
  });
});

test("crowds: presence lists end with the connected users, whatever changes during a write or fails", async (t) => {
  const situations = new Situations(
    "a full batch",
    "a failed write",
    "a late write",
    "a failed list",
    "a second page",
  );
  await onStore("presence", async ({ host, store, below, pick, pause, replaced }) => {
    let isCalm = false;
    const failing = replaced({
      async txn(txn, wait) {
        ok(txn.do.length <= 200);
        situations.reach("a full batch", txn.do.length === 200);
        const fault = isCalm ? 0 : pick("a failed write", "a late write", 0, 0, 0, 0, 0, 0);
        if (!fault) return store.txn(txn, wait).finally(() => pause(pick(0, 5)));
        situations.reach(fault);
        if (fault === "a late write") void pause(400).then(() => store.txn(txn).catch(() => {}));
        throw new Error(fault);
      },
      async range(keys, options) {
        const page = await store.range(keys, { ...options, limit: 4 });
        situations.reach("a second page", page.rest !== null);
        await pause(3);
        if (isCalm || below(8) > 0) return page;
        situations.reach("a failed list");
        throw new Error("a failed list");
      },
    });
    const later = (ms, run) => host.clock.wake(host.clock.now() + ms, run);
    const writers = upTo(2).map(() => new PresenceWriter(failing, later, 30_000));
    const lists = new PresenceLists(failing, later, 5);
    const pages = [];
    const arrive = (user, writer = pick(...writers)) => pages.push({ user, leave: writer.add("a/", user) });
    let [shown, stop] = [undefined, () => {}];
    for (let round = 0; round < 30; round++) {
      isCalm = round === 29;
      if (round === 29) for (const i of upTo(220)) arrive(`guest ${i}`, writers[0]);
      if (below(3) > 0 || round === 0) {
        stop();
        shown = undefined;
        stop = lists.follow("a/", (latest) => (shown = latest()));
      }
      for (let steps = below(12); steps > 0; steps--) {
        if (below(14) > pages.length) arrive(`user ${below(8)}`);
        else pages.splice(below(pages.length), 1)[0]?.leave();
        await pause(pick(0, 0.1, 2, 4));
      }
      isCalm = true;
      await pause(1_500);
      const users = [...new Set(pages.map(({ user }) => user))].sort();
      deepEqual(shown, { users: users.slice(0, 5), count: users.length });
    }
    await Promise.all(writers.map((writer) => writer.close()));
    await pause(100);
    t.deepEqual(shown, { users: [], count: 0 });
  });
  t.deepEqual(situations.missed, []);
});

test("crowds: a page keeps to the gateway's limit, and sends the next call however an earlier one ends", async (t) => {
  const [sent, ends, stop] = [[], [], new AbortController()];
  const send = ({ id, ageMs }) =>
    id === 5 ? { code: "too-large" } : void sent.push(ageMs === undefined ? id : -id);
  const calls = new Calls({ limits: { callsMax: 2 }, send }, 600_000);
  const [a, b, c] = upTo(3).map((callChannel) => ({ callChannel }));
  const all = [a, a, b, c, c, c, b].map((target, i) =>
    calls
      .add(target, { method: "m" }, { signal: i === 0 ? stop.signal : undefined })
      .catch((error) => (error.code ? `${error.code} ${error.mayCommit === true}` : error))
      .then((end) => (ends[i] = end)),
  );
  // A negative number is a call that the gateway may have received before.
  const steps = [
    [() => {}, [1, 3]],
    [() => stop.abort("aborted"), []],
    [() => calls.resolve(1, "late"), [2]],
    [() => calls.reject(2, { code: "refused" }), [4]],
    [() => calls.interrupt(b) ?? calls.flush(), [-3]],
    [() => calls.resolve(4, "done"), [6]],
    [() => calls.reject(3, { code: "unavailable" }), []],
    [() => calls.rejectAll(b, { code: "closed" }), []],
    [() => calls.rejectAll(c, { code: "closed" }), []],
  ];
  for (const [act, ids] of steps) {
    act();
    t.deepEqual(sent.splice(0), ids);
  }
  await Promise.all(all);
  t.deepEqual(ends, [
    "aborted",
    "refused false",
    "closed true",
    "done",
    "too-large false",
    "closed true",
    "closed false",
  ]);
});
