// Parts of a node with fakes around them, so that something can change at each point where they wait.

import { deepEqual, ok } from "node:assert/strict";
import { StoppedError } from "@coterie/host";
import { Deadline } from "@coterie/node-kit";
import { collectReports, confirmLeader, report } from "@coterie/service-kit/internal/node";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { takeBackup } from "../../src/backup/cuts/take-backup.ts";
import { readBackup, writeBackup } from "../../src/backup/format/backup-file.ts";
import { prometheusText } from "../../src/metrics/prometheus.ts";
import { addressesOfSeeds, SeedSearch } from "../../src/node/founding/seed-search.ts";
import { DecisionLog } from "../../src/node/members/decision-log.ts";
import { ProblemWatch } from "../../src/problems/problem-watch.ts";
import { outcomeOf } from "../support/fakes.ts";

const upTo = (count) => Array.from({ length: count }, (_, i) => i);
const bytesOf = async (chunks) => Buffer.concat(await Array.fromAsync(chunks));

async function* piecesOf(bytes, size = bytes.length) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function partsOf(chunks) {
  const parts = [];
  await readBackup(chunks, async ({ chunks, ...about }) => void parts.push([about, await bytesOf(chunks)]));
  return parts;
}

test("parts: a backup returns each byte of chunks that fill a frame, exceed it, or are empty", async (t) => {
  const lengths = [[], [0], [2 ** 20], [0, 2 ** 20 + 1, 0, 3], [2 ** 20 - 1, 1]];
  const parts = lengths.map((all, i) => ({
    document: `ä${i}`,
    chunks: all.map((length) => Buffer.alloc(length, `${length}.${i}`)),
  }));
  const bytes = await bytesOf(writeBackup({ services: [] }, parts));
  const wanted = parts.map(({ document, chunks }) => [{ document }, Buffer.concat(chunks)]);
  for (const size of [65_537, bytes.length]) deepEqual(await partsOf(piecesOf(bytes, size)), wanted);
  const begun = [];
  const { bytes: count } = await readBackup(piecesOf(bytes), async ({ document, chunks }) => {
    for await (const _ of chunks) break;
    begun.push(document);
  });
  t.deepEqual([begun, count], [parts.map(({ document }) => document), bytes.length]);
});

test("parts: a backup is of one term and has all services, whatever happens at any of its steps", async (t) => {
  let repeated = 0;
  for (const event of ["election", "new service", "error", "no copy"])
    for (const at of upTo(11)) {
      const [clock, services, open] = [new ManualClock(), ["store", "queues"], new Set()];
      let [steps, term, copies, isLate] = [0, 1, 0, false];
      /** Resolves with whether the step has a result. */
      const step = async (mayFail = true) => {
        if (steps++ !== at) return true;
        if (event === "election") term++;
        if (event === "new service") services.push("coordination");
        if (event === "error" && mayFail) throw new Error("No answer.");
        return event !== "no copy";
      };
      const group = { barrier: () => step(), status: () => ({ leader: "a", voters: ["a"] }) };
      const groups = new Map(["cluster", "store", "queues", "coordination"].map((name) => [name, group]));
      const call = async (_, method, names) => {
        await step();
        if (method === confirmLeader) return names.map(() => term);
        ok(method === report && [...open].some((one) => one.copyAt), "the logs are not paused");
        return Object.fromEntries(services.map((name) => [name, { commitIndex: term }]));
      };
      const pause = (name) => {
        const paused = {
          async copyAt(index) {
            if (!(await step(false))) return undefined;
            const copy = { version: 1, number: copies++ };
            const chunks = async function* () {
              yield Buffer.from(`${name} `);
              open.delete(copy);
              yield Buffer.from(`${index === term || isLate}`);
            };
            open.add(copy);
            return { version: 1, chunks: chunks() };
          },
          [Symbol.dispose]: () => open.delete(paused),
        };
        open.add(paused);
        return paused;
      };
      const catchUp = async () => {
        // An election after the last confirmation does no harm.
        const before = term;
        await step(false);
        isLate = term > before && copies > 0;
        return [...services];
      };
      const parts = {
        host: { transport: {} },
        clock,
        groups,
        sharding() {},
        versions: {},
        catchUp,
        rpc: { call },
        raft: { pause },
        demandOpen() {},
      };
      const taken = partsOf(takeBackup(parts, new Deadline(clock, {}, 10_000)));
      await clock.pass(1_000);
      const found = (await taken).map(([, bytes]) => String(bytes));
      deepEqual(
        [found, open.size, clock.alarms.size],
        [services.map((name) => `${name} true`), 0, 0],
        `${event} at ${at}`,
      );
      if (copies > services.length) repeated++;
    }
  t.true(repeated > 10);
});

test("parts: a backup that is aborted, abandoned or stopped ends at once, and releases every copy", async (t) => {
  for (const [ending, wanted] of [
    ["abort", "AbortError"],
    ["break", "done"],
    ["stop", "StoppedError"],
    ["close", "StoppedError"],
  ]) {
    const [clock, stop, open] = [new ManualClock(), new AbortController(), new Set()];
    const group = { barrier: async () => {}, status: () => ({ leader: "a", voters: ["a"] }) };
    const groups = new Map(["cluster", "store", "queues"].map((name) => [name, group]));
    const call = async (_, method) => {
      if (open.size > 0 && ending === "stop") throw new StoppedError();
      if (open.size > 0 && ending === "close") throw new Error("No answer.");
      return method === confirmLeader ? [1, 1] : { store: {}, queues: {} };
    };
    const copyAt = async () => {
      const chunks = async function* () {
        yield Buffer.from("sessions");
        // A state machine on disk begins to read here, and cleans up when its reader ends.
        try {
          yield* [Buffer.from("first"), Buffer.from("second")];
        } finally {
          open.delete(copy);
        }
      };
      const copy = { chunks: chunks() };
      open.add(copy);
      return copy;
    };
    const demandOpen = () => {
      if (ending === "close") throw new StoppedError();
    };
    const raft = { pause: () => ({ copyAt, [Symbol.dispose]() {} }) };
    const parts = {
      host: { transport: {} },
      clock,
      groups,
      sharding() {},
      versions: {},
      raft,
      demandOpen,
      rpc: { call },
      catchUp: async () => ["store", "queues"],
    };
    const read = async () => {
      for await (const chunk of takeBackup(parts, new Deadline(clock, {}, 10_000), stop.signal)) {
        if (!chunk.includes("first")) continue;
        if (ending === "break") break;
        stop.abort();
      }
    };
    const outcome = outcomeOf(read());
    await clock.pass(0);
    t.deepEqual([outcome.is, open.size, clock.alarms.size], [wanted, 0, 0], ending);
  }
});

test("parts: seeds that cannot be read list no address, and fixed seeds are no list", async (t) => {
  const fixed = ["tcp://127.0.0.1:1"];
  t.deepEqual(await addressesOfSeeds(fixed), { fixed, listed: undefined });
  t.deepEqual(await addressesOfSeeds([...fixed, `file:${import.meta.filename}.absent`]), {
    fixed,
    listed: [],
  });
});

test("parts: Prometheus gets infinite values and unknown metrics in its own notation", (t) => {
  const text = prometheusText({ a_total: 1 / 0, b: -1 / 0, raft_store_c: Number.NaN }, ["store"]);
  t.deepEqual(text.match(/^(# TYPE )?coterie.*/gm), [
    ...["# TYPE coterie_a_total counter", "coterie_a_total +Inf", "# TYPE coterie_b gauge", "coterie_b -Inf"],
    ...["# TYPE coterie_raft_c gauge", 'coterie_raft_c{group="store"} NaN'],
  ]);
});

test("parts: a node keeps the latest hundred decisions, also if its log throws", (t) => {
  const [sent, warnings] = [[], []];
  let receive = null;
  const channel = { receive: (listener) => (receive = listener), send: (to) => sent.push(to) };
  const transport = { open: () => channel };
  const host = { id: "a", clock: new ManualClock(), transport, warn: (text) => warnings.push(text) };
  const log = new DecisionLog(host, { alive: () => [{ id: "a" }, { id: "b" }] }, (text) => ok(text !== "2"));
  for (const i of upTo(102)) i % 2 ? receive("b", { text: `${i}` }) : log.write(`${i}`);
  t.deepEqual(
    [log.lines.map(({ text }) => +text), sent, warnings.length],
    [upTo(102).slice(2), upTo(51).fill("b"), 1],
  );
});

test("parts: problems begin and end repeatedly, and a repair ends only after catching up", async (t) => {
  const [clock, problems, catchUps] = [new ManualClock(), [], []];
  const impair = (text) => problems.push(text) && (() => problems.pop());
  const membership = {
    self: { metadata: { zone: "z" } },
    update: (metadata) => (membership.self = { metadata }),
  };
  const groups = new Map();
  const damagedLogs = { isRepairing: true, repaired: () => (damagedLogs.isRepairing = false) };
  const catchUp = () => new Promise((resolve, reject) => catchUps.push({ resolve, reject }));
  const host = { id: "a", clock, health: { problems, impair } };
  const parts = { host, membership, groups, damagedLogs, catchUp };
  using _ = new ProblemWatch({ ...parts, isLeaving: () => false, checkVoters() {} });
  for (const end of [
    ({ reject }) => reject(new Error("No leader.")),
    ({ resolve }) => resolve(),
    ({ resolve }) => resolve({}),
  ]) {
    await clock.pass(3_000);
    t.deepEqual([catchUps.length, damagedLogs.isRepairing], [1, true]);
    end(catchUps.pop());
  }
  await clock.pass(1_000);
  t.false(damagedLogs.isRepairing);
  for (const [leader, ms, count] of [
    [null, 9_000, 0],
    [null, 3_000, 1],
    ["b", 1_000, 0],
    [null, 9_000, 0],
    [null, 1_000, 1],
    ["b", 1_000, 0],
  ]) {
    groups.set("store", { inspect: () => ({ leader }) });
    await clock.pass(ms);
    t.deepEqual([problems.length, Object.keys(membership.self.metadata).length], [count, 1 + count]);
  }
  for (const [text, problem] of [
    ['"ä\\', "'??"],
    ["x".repeat(160), "x".repeat(160)],
    ["x".repeat(161), `${"x".repeat(157)}...`],
  ]) {
    problems[0] = text;
    await clock.pass(1_000);
    t.deepEqual(membership.self.metadata, { zone: "z", problem });
  }
});

test("parts: the search of the seeds ends later if their list may be outdated, and never while it is empty", async (t) => {
  const cases = [
    [[undefined], 5_000],
    [[["up"]], 5_000],
    [[["own"]], 5_000],
    [[["down"], ["down"]], 35_000],
    [[["down"], ["up"]], 6_000],
    [[[], ["down"]], 36_000],
    [[["down"], []], undefined],
  ];
  for (const [lists, endsAt] of cases) {
    let now = 0;
    const discover = async (address) => (address === "up" ? "b" : Promise.reject(new Error("No answer.")));
    const host = {
      id: "a",
      clock: { now: () => now },
      transport: { address: "own", discover, connect() {} },
    };
    const search = new SeedSearch(host, async () => ({ fixed: ["own"], listed: lists[now / 1_000] }));
    for (const listed of lists) {
      t.deepEqual(await search.find(), listed?.includes("up") ? ["b"] : []);
      now += 1_000;
    }
    const isOverAt = (ms) => {
      now = ms;
      return search.doubt === undefined;
    };
    t.deepEqual([isOverAt((endsAt ?? 1e9) - 1), isOverAt(endsAt ?? 1e9)], [false, endsAt !== undefined]);
  }
});

test("parts: a report counts what a node lacks in all groups, also in those that it has not opened", async (t) => {
  const at = (commitIndex, appliedIndex) => ({ commitIndex, appliedIndex });
  const reports = { b: { one: at(9, 8), two: at(4, 4) }, c: { one: at(5, 5) } };
  const found = await collectReports({ call: async (id) => reports[id] ?? ok(false) }, ["a", "b", "c"], {});
  t.deepEqual(
    [...found].map(([id, { behind }]) => `${id} ${behind}`),
    ["b 1", "c 8"],
  );
});
