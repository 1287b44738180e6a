// What a replica does for a member that finds damage, rebuilds its state, or runs an older version.
import test from "ava";
import { encodeCommand, json, Replica } from "../src/index.ts";

/** A state machine on disk that lists its calls. A command is the version that it requires. */
function onDisk(changes = {}) {
  const calls = [];
  const note = (name) => async () => void calls.push(name);
  const machine = {
    ...{ isOnDisk: true, path: "state.db", commands: json(), results: json(), steps: [3, 4] },
    ...{ suspend: note("suspend"), clear: note("clear"), close: note("close"), sync: async () => {} },
    open: async (damaged) => Object.assign(machine, { damaged }) && new Map(),
    apply: (command) => calls.push(`apply ${command}`),
    store: (records) => void calls.push([...records.keys()].sort().join()),
    versionOf: (command) => command,
    verify() {
      return this.steps;
    },
    ...changes,
  };
  return { calls, machine, replica: new Replica(machine) };
}
const at = (index) => ({ index, term: 1, time: 0 });
const once = (session, command) =>
  encodeCommand({ kind: "once", session, sequence: 1, answered: 0, command: json().encode(command) });
const open = encodeCommand({ kind: "open" });

test("a cleared replica has no sessions, and stores the sessions that it gets afterwards", async (t) => {
  const { calls, replica } = onDisk();
  await replica.open();
  replica.apply(open, at(1));
  replica.apply(once(1, 0), at(2));
  replica.suspend();
  await replica.clear();
  t.is(replica.apply(once(1, 0), at(1)).type, "refused");
  replica.apply(open, at(2));
  replica.store(at(2));
  t.deepEqual(calls, ["apply 0", "suspend", "clear", "position,session/2"]);
});

test("a state machine whose opening has failed is closed only if it can be rebuilt", async (t) => {
  for (const canClear of [true, false]) {
    const failing = { open: () => Promise.reject(new RangeError()) };
    const { calls, replica } = onDisk(canClear ? failing : { ...failing, clear: undefined });
    await t.throwsAsync(replica.open(), { name: "RangeError" });
    await replica.close();
    t.deepEqual([replica.canClear, calls], [canClear, canClear ? ["close"] : []]);
  }
});

test("a replica passes on the check, the damage and the lack of space of a state on disk", async (t) => {
  const { machine, replica } = onDisk();
  await replica.open();
  const found = [];
  replica.onDamage = (error) => found.push(error);
  machine.damaged("damage");
  const { verify, path } = replica;
  t.deepEqual([found, verify(), path], [["damage"], [3, 4], "state.db"]);
  for (const result of [undefined, null, 0, false]) {
    machine.sync = async () => result;
    t.is(await replica.trySync(), result !== false);
  }
});

test("a command that the state machine cannot read stops the replica, also within a session", (t) => {
  for (const [versions, required, isApplied] of [
    [{ version: 1 }, 1, true],
    [{ version: 1 }, 2, false],
    [{ version: 1, readsVersion: 2 }, 2, true],
    [{}, 1, false],
  ]) {
    const { calls, replica } = onDisk(versions);
    replica.apply(open, at(1));
    const apply = () => replica.apply(once(1, required), at(2));
    if (isApplied) apply();
    else t.throws(apply, { message: /Upgrade this node/ });
    t.deepEqual([calls.length, replica.level], isApplied ? [1, required] : [0, 0]);
  }
});

test("a restore discards the changes of sessions that were not stored", async (t) => {
  const { calls, replica } = onDisk({ snapshot: () => [], restore: async () => {} });
  const empty = replica.snapshot();
  replica.apply(open, at(1));
  replica.apply(once(1, 0), at(2));
  await replica.restore(empty, at(5));
  replica.store(at(5));
  t.deepEqual([calls.at(-1), replica.sessions], ["position", 0]);
});

test("a digest of 0 is a digest", (t) => {
  t.deepEqual([onDisk({ digest: () => 0 }).replica.digest(), onDisk().replica.digest()], ["0", undefined]);
});

test("a snapshot with a cut session table is refused before the state is touched", async (t) => {
  const { replica } = onDisk({ restore: () => t.fail("the state is replaced") });
  const chunks = (async function* () {
    yield Uint8Array.of(1, 0, 0, 0, 0);
  })();
  await t.throwsAsync(replica.restore(chunks, at(1)), { name: "SnapshotFormatError" });
});

test("a result that its codec refuses fails the call, and the command is not repeated", (t) => {
  let applied = 0;
  const { replica } = onDisk({ apply: () => ++applied, results: { encode: () => null.bug } });
  replica.apply(open, at(1));
  for (const index of [2, 3]) t.is(replica.apply(once(1, 0), at(index)).error.name, "ResultNotKeptError");
  t.is(applied, 1);
});
