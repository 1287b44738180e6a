// Bytes as released versions have stored them. Later versions must write the same bytes and be able to read them.
import test from "ava";
import * as errors from "../src/errors.ts";
import {
  bytes,
  CommandFormatError,
  decodeCommand,
  encodeCommand,
  json,
  Replica,
  stateMachine,
} from "../src/index.ts";

const hex = (value) => Buffer.from(value).toString("hex");
const command = Uint8Array.of(7, 8);
const once = { kind: "once", session: 1, sequence: 2, answered: 1, command };
const limits = { sessionTimeoutMs: 3, sessionsMax: 1, answersMax: 2 };
const storedLimits = "0000000000000840000000000000f03f0000000000000040";

for (const [logged, stored] of [
  [{ kind: "plain", command }, "000708"],
  [once, "01000000000000f03f0000000000000040000000000000f03f0708"],
  [{ kind: "open" }, "02"],
  [{ kind: "open", session: 1, limits }, `04000000000000f03f${storedLimits}`],
  [{ kind: "close", session: 3 }, "030000000000000840"],
])
  test(`the encoding of a logged command of kind ${logged.kind} (${stored.slice(0, 2)}) has not changed`, (t) => {
    t.is(hex(encodeCommand(logged)), stored);
    t.deepEqual(decodeCommand(Buffer.from(stored, "hex")), {
      ...logged,
      ...(logged.command && { command: Buffer.from(command) }),
    });
  });

test("a log entry of any kind and length is decoded or refused with a CommandFormatError", (t) => {
  for (let kind = 0; kind < 6; kind++)
    for (let length = 0; length < 35; length++) {
      const entry = new Uint8Array(length).fill(kind, 0, 1);
      const isValid = length > 0 && [true, length >= 25, true, length >= 9][kind];
      if (isValid) t.notThrows(() => decodeCommand(entry));
      else t.throws(() => decodeCommand(entry), { instanceOf: CommandFormatError });
    }
});

/** Stores what the replica passes to it, and counts the calls. */
class Stored {
  isOnDisk = true;
  commands = bytes;
  results = bytes;
  records = new Map();
  calls = { sync: 0, close: 0 };
  hasSpace = true;
  open = async () => this.records;
  apply = (command) => command;
  query = () => null;
  store(changes) {
    for (const [key, value] of changes) this.records.set(key, value);
  }
  async sync() {
    this.calls.sync++;
    return this.hasSpace;
  }
  snapshot = () => [];
  restore = async () => {};
  async close() {
    this.calls.close++;
  }
}

test("the limits of the latest session are stored with the state, and outlast other options", async (t) => {
  const machine = new Stored();
  const replica = new Replica(machine);
  const at = { index: 3, term: 1, time: 0 };
  const open = (to, session, limits) =>
    to.apply(encodeCommand({ kind: "open", session, limits }), at).session;
  const wide = { ...limits, sessionsMax: 3 };
  t.deepEqual([open(replica, 9, wide), open(replica, 9, wide), open(replica, 5, limits)], [9, 8, 5]);
  t.is(replica.sessions, 1);
  await replica.store(at);
  t.is(hex(machine.records.get("limits")), storedLimits);
  for (const [key, value] of machine.records) if (value === null) machine.records.delete(key);
  const [reopened, restored] = [machine, new Stored()].map((one) => new Replica(one, { answersMax: 7 }));
  await reopened.open();
  await restored.restore(replica.snapshot(), at);
  t.deepEqual([reopened.answersMax, restored.answersMax], [2, 2]);
  t.true(hex((await Array.fromAsync(restored.snapshot()))[0]).endsWith(storedLimits));
  await restored.restore(new Replica(new Stored()).snapshot(), at);
  t.is(restored.answersMax, 7);
});

test("the names and values of the records that are stored with a state on disk have not changed", async (t) => {
  const machine = new Stored();
  const replica = new Replica(machine);
  t.is(await replica.open(), null);
  replica.apply(encodeCommand({ kind: "open" }), { index: 1, time: 5 });
  replica.apply(encodeCommand(once), { index: 2, time: 6 });
  await replica.store({ index: 2, term: 1, time: 6 });
  t.deepEqual(Object.fromEntries([...machine.records].map(([key, value]) => [key, hex(value)])), {
    position: "0000000000000040000000000000f03f0000000000001840",
    "session/1": "00000000000000400000000000001840000000000000f03f",
    "answer/1/2": "00000000000000400708",
  });
  const chunks = [];
  for await (const chunk of replica.snapshot()) chunks.push(hex(chunk));
  t.deepEqual(chunks, [
    "3a000000000000000000f03f000000000000f03f0000000000001840000000000000f03f000000000000f03f000000000000004000000000000000400708",
  ]);
});

test("a position with a negative or broken number is refused", async (t) => {
  for (const value of [-1, 0.5, Number.NaN])
    for (const at of [0, 1, 2]) {
      const machine = new Stored();
      const numbers = new Float64Array([1, 1, 1]);
      numbers[at] = value;
      machine.records.set("position", new Uint8Array(numbers.buffer));
      await t.throwsAsync(new Replica(machine).open(), { instanceOf: errors.RecordFormatError });
    }
});

test("a state on disk is synced on request, and closed once, if it was opened", async (t) => {
  const machine = new Stored();
  const replica = new Replica(machine);
  await replica.close();
  t.is(machine.calls.close, 0);
  await replica.open();
  await replica.sync();
  t.true(await replica.trySync());
  machine.hasSpace = false;
  t.false(await replica.trySync());
  t.is(machine.calls.sync, 3);
  await replica.close();
  await replica.close();
  t.is(machine.calls.close, 1);
});

test("the level is the highest version that a command or a snapshot has required", (t) => {
  const codec = json();
  const machine = {
    ...new Stored(),
    isOnDisk: undefined,
    version: 4,
    commands: codec,
    results: codec,
    versionOf: (command) => command,
  };
  const replica = new Replica(machine, { answersMax: 5 });
  t.is(replica.answersMax, 5);
  t.deepEqual([replica.version, replica.level, replica.versionOf(codec.encode(3))], [4, 0, 3]);
  const apply = (version) =>
    replica.apply(encodeCommand({ kind: "plain", command: codec.encode(version) }), { index: 1, time: 0 });
  for (const [version, level] of [
    [2, 2],
    [1, 2],
    [3, 3],
  ]) {
    apply(version);
    t.is(replica.level, level);
  }
  t.throws(() => apply(5), { message: /needs version 5 .* has version 4/ });
  replica.raise(1);
  t.is(replica.level, 3);
  replica.raise(4);
  t.is(replica.level, 4);
});

test("a snapshot that is too large for one piece is restored in several", async (t) => {
  const pieces = [];
  const restore = async (chunks) => {
    for await (const chunk of chunks) pieces.push(chunk.length);
  };
  const machine = { ...new Stored(), isOnDisk: undefined, restore };
  const restored = (...lengths) =>
    new Replica(machine).restore(
      (async function* () {
        yield Uint8Array.of(8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
        // Only the lengths matter, so half a gigabyte need not exist.
        for (const length of lengths) yield length > 100 ? { length } : new Uint8Array(length);
      })(),
      { index: 1, term: 1, time: 0 },
    );
  await restored(3, 4);
  await restored(2 ** 29 + 1, 5);
  t.deepEqual(pieces, [7, 2 ** 29 + 1, 5]);
});

test("errors have stable codes and names, and say whether a call may have had an effect", (t) => {
  const made = {
    CommandFormatError: ["STATE_MACHINE_COMMAND_FORMAT", undefined],
    NoJsonError: ["STATE_MACHINE_NO_JSON", false],
    SnapshotFormatError: ["STATE_MACHINE_SNAPSHOT_FORMAT", undefined],
    RecordFormatError: ["STATE_MACHINE_RECORD_FORMAT", undefined],
    SessionExpiredError: ["STATE_MACHINE_SESSION_EXPIRED", undefined],
    AnswerForgottenError: ["STATE_MACHINE_ANSWER_FORGOTTEN", undefined],
    OptionError: ["STATE_MACHINE_OPTION", false],
    NotKeptError: ["STATE_MACHINE_NOT_KEPT", false],
    ResultNotKeptError: ["STATE_MACHINE_RESULT_NOT_KEPT", true],
    RefusedError: ["STATE_MACHINE_REFUSED", false],
    KeyReusedError: ["STATE_MACHINE_KEY_REUSED", false],
    PositionLostError: ["STATE_MACHINE_POSITION_LOST", undefined],
    ValueFormatError: ["STATE_MACHINE_VALUE_FORMAT", undefined],
  };
  t.deepEqual(Object.keys(errors).sort(), Object.keys(made).sort());
  for (const [name, SomeError] of Object.entries(errors)) {
    const [code, mayCommit] = made[name];
    const error = new SomeError("something", "path");
    t.deepEqual([error.name, error.code, error.mayCommit], [name, code, mayCommit]);
    t.true(error.message.length > 30);
  }
});

test("a snapshot in memory passes on the limits under which old sessions have run", async (t) => {
  const replicaOf = (sessionsMax) =>
    new Replica(stateMachine({ initial: {}, apply: () => null }), { sessionsMax });
  const [old, added] = [replicaOf(1), replicaOf(5)];
  old.apply(encodeCommand({ kind: "open" }), { index: 1, time: 0 });
  await added.restore(old.snapshot(), { index: 1, term: 1, time: 0 });
  added.apply(encodeCommand({ kind: "open" }), { index: 2, time: 0 });
  t.deepEqual([old.limitPresumptions, added.limitPresumptions, added.sessions], [1, 0, 1]);
});
