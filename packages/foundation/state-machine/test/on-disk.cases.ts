import { deepStrictEqual } from "node:assert/strict";
import { depth, isShort } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import {
  type AppliedPosition,
  encodeCommand,
  json,
  type OnDiskStateMachine,
  RecordFormatError,
  Replica,
  type ReplicaChanges,
  type ReplicaRecords,
  type StateMachine,
} from "../src/index.ts";
import { mergeChanges } from "../src/internal.ts";

const codec = json<number>();

/** Adds numbers up: a command applied twice, or not at all, shows. */
class Sum implements StateMachine<number, number, null, number> {
  readonly commands = codec;
  readonly results = codec;
  total = 0;
  apply(command: number): number {
    this.total += command;
    return this.total;
  }
  query(): number {
    return this.total;
  }
  snapshot(): Iterable<Uint8Array> {
    return [codec.encode(this.total)];
  }
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) this.total = codec.decode(chunk);
  }
}

/** What outlives a process: a total and its records, which only change together. */
interface Stored {
  total: number;
  records: Map<string, Uint8Array>;
  /** How many records were changed so far. */
  changed: number;
}

class StoredSum implements OnDiskStateMachine<number, number, null, number> {
  readonly isOnDisk = true;
  readonly commands = codec;
  readonly results = codec;
  readonly #stored: Stored;
  #total = 0;
  constructor(stored: Stored) {
    this.#stored = stored;
  }
  async open(): Promise<ReplicaRecords> {
    this.#total = this.#stored.total;
    return new Map(this.#stored.records);
  }
  apply(command: number): number {
    this.#total += command;
    return this.#total;
  }
  query(): number {
    return this.#total;
  }
  store(changes: ReplicaChanges): void {
    this.#stored.total = this.#total;
    this.#stored.changed += changes.size;
    for (const [key, value] of changes) {
      if (value === null) this.#stored.records.delete(key);
      else this.#stored.records.set(key, value);
    }
  }
  async sync(): Promise<void> {}
  snapshot(): Iterable<Uint8Array> {
    return [codec.encode(this.#total)];
  }
  async restore(chunks: AsyncIterable<Uint8Array>, records: ReplicaRecords): Promise<void> {
    for await (const chunk of chunks) this.#total = codec.decode(chunk);
    this.#stored.total = this.#total;
    this.#stored.records = new Map(records);
  }
  async close(): Promise<void> {}
}

const nothing = (): Stored => ({ total: 0, records: new Map(), changed: 0 });

const stateOf = async (replica: Replica<number, number, null, number>): Promise<string> => {
  const chunks: Uint8Array[] = [];
  for await (const chunk of replica.snapshot()) chunks.push(chunk);
  return Buffer.concat(chunks).toString("hex");
};

async function* through(replica: Replica<number, number, null, number>): AsyncIterable<Uint8Array> {
  yield* replica.snapshot();
}

const at = (index: number): AppliedPosition => ({ index, term: 1, time: index * 10 });

test("merged changes have the effect of the single ones, and omit results that came and went", async (t) => {
  const [single, merged] = [nothing(), nothing()];
  const [direct, lazy] = [new StoredSum(single), new StoredSum(merged)];
  const unwritten = new Map();
  const machine = new StoredSum(nothing());
  machine.store = (changes) => {
    direct.store(changes);
    mergeChanges(unwritten, changes);
  };
  const replica = new Replica(machine);
  await replica.open();
  replica.apply(encodeCommand({ kind: "open" }), at(1));
  for (let sequence = 1; sequence <= 100; sequence++) {
    const once = { session: 1, sequence, answered: Math.max(0, sequence - 2), command: codec.encode(1) };
    replica.apply(encodeCommand({ kind: "once", ...once }), at(sequence + 1));
    if (sequence === 100) replica.apply(encodeCommand({ kind: "close", session: 1 }), at(102));
    await replica.store(at(sequence + 1));
    if (sequence % 25 !== 0) continue;
    t.true(unwritten.size <= 6, `${unwritten.size} changes`);
    lazy.store(unwritten);
    unwritten.clear();
    t.deepEqual(merged.records, single.records);
  }
});

/** What clients are promised of sessions. */
class SessionsModel {
  total = 0;
  /** The session that was idle longest comes first. */
  sessions = [];

  constructor(limits, situations) {
    Object.assign(this, limits, { reach: (name, isReached) => situations.reach(name, isReached) });
  }

  add(command) {
    this.total += codec.decode(command);
    return this.total;
  }

  apply({ kind, session: id, sequence, answered, command }, { index, time }) {
    if (kind === "plain") return { type: "result", result: this.add(command) };
    if (kind === "close") {
      this.sessions = this.sessions.filter((one) => one.id !== id);
      return { type: "closed" };
    }
    const idleMs = time - this.sessions.find((one) => one.id === id)?.usedAt;
    this.reach("a session is used in its last millisecond", idleMs === this.sessionTimeoutMs);
    this.reach("a session has just expired", idleMs === this.sessionTimeoutMs + 1);
    this.sessions = this.sessions.filter(({ usedAt }) => time - usedAt <= this.sessionTimeoutMs);
    if (kind === "open") {
      this.reach("a session is pushed out", this.sessions.length === this.sessionsMax);
      this.sessions = [...this.sessions, { id: index, usedAt: time, forgotten: 0, answers: [] }].slice(
        -this.sessionsMax,
      );
      return { type: "session", session: index };
    }
    const session = this.sessions.find((one) => one.id === id);
    if (session === undefined) return { type: "refused", error: "SessionExpiredError" };
    this.sessions = [
      ...this.sessions.filter((one) => one !== session),
      Object.assign(session, { usedAt: time }),
    ];
    const { answers } = session;
    const known = answers.find((one) => one.sequence === sequence);
    this.reach("a command is repeated", known !== undefined);
    if (known) return { type: "result", result: known.result };
    this.reach("an answer is forgotten", sequence <= session.forgotten);
    if (sequence <= session.forgotten) return { type: "refused", error: "AnswerForgottenError" };
    this.reach("commands arrive out of order", sequence < answers.at(-1)?.sequence);
    answers.push({ sequence, result: this.add(command) });
    session.forgotten = Math.max(session.forgotten, answered);
    this.reach(
      "too many answers",
      answers.length > this.answersMax && answers[0].sequence > session.forgotten,
    );
    while (answers.length > this.answersMax || answers[0]?.sequence <= session.forgotten)
      session.forgotten = Math.max(session.forgotten, answers.shift().sequence);
    return { type: "result", result: this.total };
  }
}

const drawnStep = fc.record({
  kind: fc.constantFrom("open", "open", "close", "plain", ...Array(10).fill("once")),
  /** Counts back from the latest session. */
  back: fc.nat(3),
  /** The sequence number, and the client's acknowledgement, relative to the highest number so far. */
  ahead: fc.integer({ min: -2, max: 2 }),
  unanswered: fc.integer({ min: 1, max: 9 }),
  passedMs: fc.nat(3),
  /** After an entry: nothing, what is applied is stored, the process dies, or another member takes over by a snapshot. */
  next: fc.constantFrom("go on", "go on", "go on", "store", "store", "die", "move"),
});

const drawnLimits = fc.record({
  sessionTimeoutMs: fc.constantFrom(5, 15, 1e6),
  sessionsMax: fc.integer({ min: 1, max: 4 }),
  answersMax: fc.integer({ min: 1, max: 4 }),
});

test("each command of a session is applied once, and after a crash everything is as at the last store", async (t) => {
  const situations = new Situations(
    ...["a session is used in its last millisecond", "a session has just expired", "a session is pushed out"],
    ...[
      "a command is repeated",
      "an answer is forgotten",
      "commands arrive out of order",
      "too many answers",
    ],
    "a snapshot replaces changes that were not stored",
  );
  const steps = fc.array(drawnStep, { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(steps, drawnLimits, fc.constantFrom(0, 2 ** 33), async (steps, limits, start) => {
      const model = new SessionsModel(limits, situations);
      const twin = new Replica(new Sum(), limits);
      const member = async (stored = nothing()) => {
        const replica = new Replica(new StoredSum(stored), limits);
        return { stored, replica, position: await replica.open() };
      };
      let [current, former] = [await member(), await member()];
      t.is(current.position, null);
      const [log, opened] = [[], []];
      let position = { index: start, term: 7, time: start };
      for (const { kind, back, ahead, unanswered, passedMs, next } of steps) {
        position = { ...position, index: position.index + 1, time: position.time + passedMs };
        if (kind === "open") opened.unshift({ session: position.index, highest: 0 });
        const client = opened[back] ?? opened[0] ?? { session: start + 99, highest: 0 };
        const sequence = Math.max(1, client.highest + ahead);
        if (kind === "once") client.highest = Math.max(client.highest, sequence);
        const answered = Math.max(0, sequence - unanswered);
        const command = {
          kind,
          session: kind === "open" ? position.index : client.session,
          limits,
          sequence,
          answered,
          command: codec.encode(log.length + 1),
        };
        log.push([encodeCommand(command), position]);
        const expected = model.apply(command, position);
        for (const replica of [current.replica, twin]) {
          const { error, ...outcome } = replica.apply(...log.at(-1));
          deepStrictEqual({ ...outcome, ...(error && { error: error.name }) }, expected);
          deepStrictEqual([replica.query(null), replica.sessions], [model.total, model.sessions.length]);
        }
        if (next === "store") await current.replica.store(position);
        if (next === "move") {
          situations.reach(
            "a snapshot replaces changes that were not stored",
            former.replica.query(null) !== former.stored.total,
          );
          await former.replica.restore(through(current.replica), position);
          [current, former] = [former, current];
        }
        if (next !== "die") continue;
        current = await member(current.stored);
        // The log hands out again what was not stored.
        for (const entry of log)
          if (entry[1].index > (current.position?.index ?? 0)) current.replica.apply(...entry);
      }
      t.is(await stateOf(current.replica), await stateOf(twin));
      await current.replica.store(position);
      const reopened = await member(current.stored);
      t.deepEqual(reopened.position, position);
      t.is(await stateOf(reopened.replica), await stateOf(twin));
      const answers = model.sessions.flatMap((session) => session.answers);
      t.is(
        current.stored.records.size,
        1 + Math.min(1, opened.length) + model.sessions.length + answers.length,
        "no record is left behind",
      );
    }),
    { numRuns: depth(200) },
  );
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("only changes are stored, however many sessions there are", async (t) => {
  const stored = nothing();
  const replica = new Replica(new StoredSum(stored));
  await replica.open();
  for (let i = 1; i <= 1_000; i++) replica.apply(encodeCommand({ kind: "open" }), at(i));
  await replica.store(at(1_000));
  t.is(stored.records.size, 1_001);
  stored.changed = 0;
  const command = codec.encode(1);
  for (let i = 1; i <= 10; i++) {
    const once = { kind: "once", session: 500, sequence: i, answered: i - 1, command } as const;
    replica.apply(encodeCommand(once), at(1_000 + i));
  }
  await replica.store(at(1_010));
  // The position, one session, and its answers, of which all but the last are forgotten again.
  t.is(stored.changed, 12);
  t.is(stored.records.size, 1_002);
});

test("a snapshot of a state machine in memory begins one on disk, and the other way round", async (t) => {
  const memory = new Replica(new Sum());
  memory.apply(encodeCommand({ kind: "open" }), at(1));
  const once = { kind: "once", session: 1, sequence: 1, answered: 0, command: codec.encode(5) } as const;
  memory.apply(encodeCommand(once), at(2));
  const stored = nothing();
  await new Replica(new StoredSum(stored)).restore(through(memory), at(2));
  const disk = new Replica(new StoredSum(stored));
  t.deepEqual(await disk.open(), at(2));
  t.deepEqual(disk.apply(encodeCommand(once), at(3)), { type: "result", result: 5 });
  t.is(disk.query(null), 5, "it happened once");
  const back = new Replica(new Sum());
  await back.restore(through(disk), at(3));
  t.deepEqual(back.apply(encodeCommand(once), at(4)), { type: "result", result: 5 });
});

test("changed records are refused", async (t) => {
  const given = nothing();
  const replica = new Replica(new StoredSum(given));
  replica.apply(encodeCommand({ kind: "open" }), at(1));
  const once = { kind: "once", session: 1, sequence: 1, answered: 0, command: codec.encode(5) } as const;
  replica.apply(encodeCommand(once), at(2));
  await replica.store(at(2));
  const opened = (change: (records: Map<string, Uint8Array>) => void) => {
    const records = new Map(given.records);
    change(records);
    return new Replica(new StoredSum({ ...given, records })).open();
  };
  t.deepEqual(await opened(() => {}), at(2));
  for (const key of given.records.keys())
    await t.throwsAsync(
      opened((records) => records.set(key, new Uint8Array(3))),
      {
        instanceOf: RecordFormatError,
      },
    );
  await t.throwsAsync(
    opened((records) => records.set("position", new Uint8Array(24).fill(255))),
    {
      instanceOf: RecordFormatError,
    },
  );
  await t.throwsAsync(
    opened((records) => records.delete("session/1")),
    { instanceOf: RecordFormatError },
  );
});

test("a replica syncs its state, and reports if the disk has no space for that", async (t) => {
  const machine = new StoredSum({ total: 0, records: new Map(), changed: 0 });
  t.false(await new Replica(Object.assign(machine, { sync: async () => false })).trySync());
});
