import test from "ava";
import { encodeCommand, OptionError, Replica, stateMachine, values } from "../src/index.ts";
import { commandBytes } from "../src/internal.ts";

const parts = { initial: { total: 0 }, apply: (state, add) => (state.total += add) };
const promise = () => Promise.resolve(1);
const command = values().encode(2);
const replicaWith = (more) => new Replica(Object.assign(stateMachine(parts), { fresh: undefined }, more));
const apply = (replica, logged = { kind: "plain", command }) =>
  replica.step(encodeCommand(logged), { index: 1, time: 0 });

test("a result that cannot be meant gets an error that names the function", async (t) => {
  const inSession = (encode) => {
    const replica = replicaWith({ results: { encode } });
    apply(replica, { kind: "open" });
    throw apply(replica, { kind: "once", session: 1, sequence: 1, answered: 0, command }).error.cause;
  };
  for (const [name, use] of [
    ["initial", () => stateMachine({ ...parts, initial: promise })],
    ["fresh", () => replicaWith({ fresh: promise })],
    ["versionOf", () => stateMachine({ ...parts, versionOf: async () => t.fail() })],
    ["versionOf", () => replicaWith({ versionOf: promise }).versionOf(command)],
    ["versionOf", () => replicaWith({ versionOf: () => "v2" }).versionOf(command)],
    ["commands.encode", () => commandBytes({ encode: promise }, 1)],
    ["commands.encode", () => commandBytes({ encode: JSON.stringify }, 1)],
    ["commands.decode", () => apply(replicaWith({ commands: { decode: promise } }))],
    ["results.encode", () => inSession(promise)],
    ["results.encode", () => inSession(JSON.stringify)],
    ["snapshot", () => replicaWith({ snapshot: promise }).snapshot()],
    ["snapshot", () => Array.fromAsync(replicaWith({ snapshot: () => command }).snapshot())],
    ["verify", () => replicaWith({ isOnDisk: true, verify: promise }).verify()],
    ["fileTransfer.copy", () => replicaWith({ isOnDisk: true, fileTransfer: { copy: promise } }).copyFiles()],
  ])
    await t.throwsAsync(async () => use(), { instanceOf: OptionError, message: new RegExp(`${name} must`) });
  t.deepEqual(commandBytes({ encode: () => [1] }, 1), Uint8Array.of(1));
});

test.serial("a mistake that leaves results right only warns, and the log still replays", (t) => {
  const [warnings, { emitWarning }] = [[], process];
  process.emitWarning = (text) => warnings.push(text);
  t.teardown(() => Object.assign(process, { emitWarning }));
  for (const name of ["digest", "urgencyOf", "prepareApply", "versionOf"]) {
    const replica = replicaWith({ [name]: promise });
    t.deepEqual(
      [apply(replica).result, replica.level, replica.digest(), replica.urgencyOf(command)],
      [2, 0, undefined, undefined],
    );
    t.regex(warnings.pop(), new RegExp(name));
  }
});

test("stateMachine refuses keys that it would not use, and functions that must not be async", (t) => {
  class Definition {
    initial = {};
    apply() {}
    restore() {}
  }
  stateMachine({ ...parts, query: undefined, unset: undefined });
  for (const [definition, message] of [
    [{ ...parts, snapshot() {}, restore() {} }, /no option snapshot, restore.*lost at a restart/],
    [{ ...parts, querry() {} }, /no option querry/],
    [new Definition(), /no option restore/],
    [{ initial: {} }, /needs a function apply/],
    [{ ...parts, digest: async () => 1 }, /digest.*Remove async/],
    [{ ...parts, urgencyOf: async () => {} }, /urgencyOf.*Remove async/],
  ])
    t.throws(() => stateMachine(definition), { name: "OptionError", message });
});
