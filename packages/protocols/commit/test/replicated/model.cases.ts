import { deepEqual, equal } from "node:assert/strict";
import { checkStateMachine, createTestLog } from "@coterie/log-engine/testing";
import { allowMissIfShort, depth } from "@coterie/test-support";
import test from "ava";
import { participantContract } from "../../src/contract.ts";
import { decisionMachine } from "../../src/core/replicated/decision-machine.ts";
import { ReplicatedDecisions } from "../../src/core/replicated/replicated-decisions.ts";
import { startOf, transactionId } from "../../src/core/transaction-id.ts";
import { openReplicatedKeyValues } from "../../src/index.ts";
import { keyValuesMachine } from "../../src/participants/replicated/key-values-machine.ts";
import { diskHost } from "../support/disk-host.ts";

const idOf = (serial) => transactionId({ node: "a", log: "log.replicas", startedAt: 1_000 + serial, serial });
const keys = ["a", "b", "c"];

/** Committed values, and the transactions that have prepared. */
class Store {
  data = new Map();
  prepared = new Map();

  isWriting = (key) =>
    [...this.prepared.values()].some(({ writes }) => writes.some(([name]) => name === key));
  isReading = (key) => [...this.prepared.values()].some(({ reads }) => reads.some(([name]) => name === key));
  isCurrent = ([key, version]) => (this.data.get(key)?.version ?? 0) === version && !this.isWriting(key);

  apply({ op, id, ...work }, { index }) {
    const found = this.prepared.get(id);
    if (op === "prepare") {
      const isFree = ([key]) => !this.isWriting(key) && !this.isReading(key);
      if (found === undefined && !(work.reads.every(this.isCurrent) && work.writes.every(isFree)))
        return false;
      this.prepared.set(id, found ?? work);
      return true;
    }
    this.prepared.delete(id);
    this.ended = found;
    if (op === "commit")
      for (const [key, text] of found?.writes ?? [])
        if (text === undefined) this.data.delete(key);
        else this.data.set(key, { text, version: index });
    return found !== undefined;
  }
}

test("a transaction prepares only if what it has read is current and no other transaction is about to change it", async (t) => {
  let model = new Store();
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: depth(30),
      commands: 40,
      situations: [
        "two transactions read a key, and one ends",
        "a transaction reads and writes a key",
        "a write is refused because of a reader",
        "a read is outdated",
        "a key is deleted",
      ],
      create: () => keyValuesMachine().fresh(),
      model: () => (model = new Store()),
      isRefused: (result) => !result,
      settings: (random) => ({ reads: random.between(1, 6) / 10, writes: random.between(1, 4) / 10 }),
      draw: (random, _, { index }, { isLikely: chance, pick, settings }) => {
        const known = [...model.prepared.keys()];
        const id = known.length === 0 || chance(0.1) ? idOf(random.between(1, index)) : pick(known);
        if (chance(known.length / 4 + 0.05)) return { op: pick(["commit", "commit", "abort"]), id };
        const versionOf = (key) =>
          chance(0.9) ? (model.data.get(key)?.version ?? 0) : random.between(0, index);
        return {
          op: "prepare",
          id: chance(0.1) ? id : idOf(index),
          reads: keys.filter(() => chance(settings.reads)).map((key) => [key, versionOf(key)]),
          writes: keys
            .filter(() => chance(settings.writes))
            .map((key) => [key, chance(0.2) ? undefined : `${index}`]),
          participants: [{ node: "b", name: `${index}` }],
        };
      },
      inspect: (machine, { op, reads = [], writes = [] }, result, { reach }) => {
        const isWritten = (key) => writes.some(([name]) => name === key);
        reach(
          "two transactions read a key, and one ends",
          op !== "prepare" && result && model.ended.reads.some(([key]) => model.isReading(key)),
        );
        reach("a transaction reads and writes a key", result && reads.some(([key]) => isWritten(key)));
        reach(
          "a write is refused because of a reader",
          !result && writes.some(([key]) => model.isReading(key) && !model.isWriting(key)),
        );
        reach(
          "a read is outdated",
          !result && reads.some((read) => !model.isCurrent(read) && !model.isWriting(read[0])),
        );
        reach("a key is deleted", op === "commit" && result && model.ended.writes.some(([, text]) => !text));
        const both = keys.map((key, i) => [key, (model.data.get(key)?.version ?? 0) + (i === 1 ? 1 : 0)]);
        equal(machine.query({ op: "check", reads: both }), false, "one of several reads is outdated");
        for (const key of keys) {
          const { text, version } = model.data.get(key) ?? { text: undefined, version: 0 };
          deepEqual(machine.query({ op: "get", key }), { text, version, changing: model.isWriting(key) });
          for (const read of [
            [key, version],
            [key, version + 1],
          ])
            equal(machine.query({ op: "check", reads: [read] }), model.isCurrent(read));
        }
        const promised = [...model.prepared].map(([transaction, { participants }]) => ({
          transaction,
          participants,
        }));
        deepEqual(machine.query({ op: "promised" }), promised);
      },
    }).catch(allowMissIfShort),
  );
});

/** Remembers every decision, and which of them must still take room. */
class Decisions {
  decided = new Map();
  open = new Set();
  aborts = [];
  horizon = 0;

  constructor(run) {
    this.run = run;
  }

  apply({ transaction, commit, ended }) {
    const { reach, settings } = this.run;
    for (const id of ended) this.open.delete(id);
    const [known, isLate] = [this.decided.get(transaction), startOf(transaction) <= this.horizon];
    reach("a late commit is refused", known === undefined && isLate && commit);
    reach("an old commit is repeated after its end", known === true && isLate && !this.open.has(transaction));
    reach("a discarded abort is asked again", known === false && isLate && commit);
    if (known !== undefined) return known;
    this.decided.set(transaction, commit && !isLate);
    if (isLate) return false;
    if (commit) this.open.add(transaction);
    else this.aborts.push(startOf(transaction));
    if (this.aborts.length > settings.abortsMax) {
      this.horizon = this.aborts.sort((a, b) => a - b)[this.aborts.length >> 1];
      this.aborts = this.aborts.filter((start) => start > this.horizon);
    }
    return commit;
  }
}

test("the first decision about a transaction holds, and only unfinished commits take room", async (t) => {
  let model = null;
  await t.notThrowsAsync(
    checkStateMachine({
      seeds: 25,
      commands: 40,
      situations: [
        "a late commit is refused",
        "an old commit is repeated after its end",
        "a discarded abort is asked again",
      ],
      settings: (random) => ({ abortsMax: random.between(1, 8) }),
      create: (_, { settings }) => decisionMachine(settings.abortsMax).fresh(),
      // Each request can be repeated.
      isRefused: () => true,
      model: (run) => (model = new Decisions(run)),
      draw: (_random, _machine, _at, { isLikely, between, pick }) => {
        // Requests arrive out of order, and two transactions may start in the same millisecond.
        const startedAt = 990 + model.decided.size + between(-8, 8);
        const drawn = transactionId({
          node: "a",
          log: "log.replicas",
          startedAt,
          serial: model.decided.size,
        });
        const transaction = (isLikely(0.4) && pick([...model.decided.keys()])) || drawn;
        return {
          transaction,
          commit: isLikely(0.6),
          ended: [...model.decided.keys(), idOf(999)].filter(() => isLikely(0.1)),
        };
      },
      inspect: (machine) =>
        deepEqual(machine.query(null), { commits: model.open.size, aborts: model.aborts.length }),
    }).catch(allowMissIfShort),
  );
});

test("a coordinator that was slow cannot commit once the aborts of its time are discarded", (t) => {
  const machine = decisionMachine(4);
  const decide = (serial, commit) =>
    machine.apply({ transaction: idOf(serial), commit, ended: [] }, { index: 1, time: 0, term: 1 });
  for (const serial of [10, 50, 20, 40]) decide(serial, false);
  t.true(decide(5, true), "there is room for all aborts");
  decide(30, false);
  t.deepEqual(machine.query(null), { commits: 1, aborts: 2 });
  t.false(decide(29, true));
  t.true(decide(31, true));
  t.false(decide(40, true));
  t.true(decide(5, false), "commits are kept");
});

test("decisions that all participants have carried out leave nothing behind [slow]", (t) => {
  const machine = decisionMachine();
  const sizeAfter = (from, to) => {
    for (let serial = from; serial < to; serial++) {
      const command = { transaction: idOf(serial), commit: true, ended: [idOf(serial - 1)] };
      machine.apply(command, { index: serial, time: 0, term: 1 });
    }
    return [...machine.snapshot()].reduce((sum, { length }) => sum + length, 0);
  };
  const full = sizeAfter(50_000, 67_000);
  t.true(sizeAfter(67_000, 70_000) <= full);
  t.deepEqual(machine.query(null), { commits: 1, aborts: 0 });
});

test("the log is told which decisions it can discard until it answers", (t) => {
  const sent = [];
  const options = { node: "a", voters: ["x", "y"], resendIntervalMs: 100, learned: () => {} };
  const decisions = new ReplicatedDecisions(options, ({ message }) => sent.push(message.kind.value.ended));
  decisions.ended("1");
  decisions.ask("2", true, 0, []);
  decisions.ended("3");
  for (let now = 0; sent.length < 3; now += 10) decisions.advance(now);
  decisions.receive("x", { transaction: "2", kind: { $case: "outcome", value: true } }, 1_000);
  decisions.ask("4", true, 1_000, []);
  t.deepEqual(sent, [["1"], ["1", "3"], ["1", "3"], []]);
});

for (const { name, run, durable } of participantContract)
  if (!durable)
    test(`a replicated store: ${name}`, async (t) => {
      const host = diskHost();
      await run({
        host,
        open: () =>
          openReplicatedKeyValues(host, {
            name: "store",
            voters: [host.id],
            log: async (_, { stateMachine }) => createTestLog(stateMachine),
          }),
        write: (session, value) => session.put("x", value),
        read: (session) => session.get("x"),
        durable: false,
      });
      t.pass();
    });
