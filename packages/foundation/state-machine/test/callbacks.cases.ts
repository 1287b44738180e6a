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
  t.truthy(new Replica(stateMachine({ ...parts, digest: async () => 1 })).defaultDigest);
});

test.serial("stateMachine warns a host's logger once of keys that it does not use", (t) => {
  const warnings = [];
  const key = Symbol.for("coterie.warningListeners");
  globalThis[key] = [{ listener: (text) => warnings.push(text) }];
  t.teardown(() => delete globalThis[key]);
  class Definition {
    initial = {};
    apply() {}
    restore() {}
  }
  for (const definition of [
    { ...parts, query: undefined, unset: undefined },
    { ...parts, snapshot() {}, restore() {} },
    { ...parts, snapshot() {}, restore() {} },
    { ...parts, querry() {} },
    new Definition(),
    { initial: {} },
  ])
    stateMachine(definition);
  t.deepEqual(
    warnings.map(
      (text) => /^stateMachine (?:does not use|has got no function) (.*?)(?:\.|, so)/.exec(text)[1],
    ),
    ["snapshot, restore", "querry", "restore", "apply"],
  );
});
