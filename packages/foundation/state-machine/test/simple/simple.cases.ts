import test from "ava";
import { bytes, encodeCommand, NotKeptError, Replica, stateMachine } from "../../src/index.ts";

interface Put {
  readonly key: string;
  readonly value: string;
}

const store = stateMachine({
  initial: { items: new Map<string, string>() },
  apply: ({ items }, { key, value }: Put) => {
    items.set(key, value);
    return items.size;
  },
  query: ({ items }, key: string) => items.get(key),
});

const end = { index: 1, term: 1, time: 0 };

function log<Command>(
  replica: Replica<Command, unknown, never, unknown>,
  command: Uint8Array,
  index = 1,
): unknown {
  const outcome = replica.apply(encodeCommand({ kind: "plain", command }), { index, time: 0 });
  return outcome.type === "result" ? outcome.result : outcome;
}

async function* cut(chunks: AsyncIterable<Uint8Array>, length: number): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += length) yield chunk.subarray(at, at + length);
}

test("a snapshot of any size is written in chunks, and restored from chunks of other sizes", async (t) => {
  const one = new Replica(store);
  for (let i = 0; i < 200; i++)
    log(one, store.commands.encode({ key: `k${i}`, value: "x".repeat(10_000) }), i + 1);
  const snapshot = one.snapshot();
  log(one, store.commands.encode({ key: "k0", value: "later" }), 201);
  const chunks: Uint8Array[] = [];
  for await (const chunk of snapshot) chunks.push(chunk);
  t.true(chunks.length > 5);
  t.true(chunks.every(({ length }) => length <= 262_144));
  const other = new Replica(store);
  await other.restore(cut(one.snapshot(), 100_003), end);
  t.is(other.query("k0"), "later");
  const then = new Replica(store);
  await then.restore(
    (async function* () {
      yield* chunks;
    })(),
    end,
  );
  t.is(then.query("k0")!.length, 10_000, "as of the call");
  t.is(then.query("k199")!.length, 10_000);
});

test("members that share one definition of a state machine have separate states", (t) => {
  const [one, other] = [new Replica(store), new Replica(store)];
  t.is(log(one, store.commands.encode({ key: "a", value: "1" })), 1);
  t.is(log(other, store.commands.encode({ key: "b", value: "1" })), 1);
  t.is(other.query("a"), undefined);
});

test("changing an answer does not change the state", (t) => {
  const list = stateMachine({
    initial: () => [] as string[],
    apply: (state, item: string) => {
      state.push(item);
      return state;
    },
    query: (state) => state,
  });
  const replica = new Replica(list);
  const first = log(replica, list.commands.encode("a")) as string[];
  log(replica, list.commands.encode("b"), 2);
  t.deepEqual(first, ["a"]);
  first.push("mine");
  replica.query(null).push("mine");
  t.deepEqual(replica.query(null), ["a", "b"]);
});

test("a state that cannot be stored in a snapshot is refused at once, with the path", (t) => {
  class Account {}
  t.throws(() => stateMachine({ initial: { owner: new Account() }, apply: () => 0 }), {
    instanceOf: NotKeptError,
    message: /\.owner/,
  });
  t.throws(() => stateMachine({ initial: 0 as unknown as object, apply: () => 0 }), { message: /total: 0/ });
  const accounts = stateMachine({
    initial: { accounts: [] as Account[] },
    apply: (state, _: null) => void state.accounts.push(new Account()),
  });
  t.throws(() => log(new Replica(accounts), accounts.commands.encode(null)), { message: /\.accounts\[0\]/ });
});

test("a command and the log do not share bytes", (t) => {
  const last = stateMachine({
    initial: { held: [] as Uint8Array[] },
    apply: ({ held }, command: Uint8Array) => {
      held.push(command);
      command[0] = 9;
      return command;
    },
    query: ({ held }) => held,
    commands: bytes,
    results: bytes,
  });
  const replica = new Replica(last);
  replica.apply(encodeCommand({ kind: "open" }), { index: 1, time: 0 });
  const about = { kind: "once", session: 1, sequence: 1, answered: 0 } as const;
  const entry = encodeCommand({ ...about, command: Uint8Array.of(1, 2, 3) });
  const before = entry.slice();
  const apply = (index: number) => replica.apply(entry, { index, time: 0 }) as { result: Uint8Array };
  const { result } = apply(2);
  t.deepEqual(entry, before, "the log's entry is as it was");
  entry.fill(7, entry.length - 3);
  result.fill(5);
  t.deepEqual(replica.query(null), [Uint8Array.of(9, 2, 3)]);
  t.deepEqual(apply(3).result, Uint8Array.of(9, 2, 3), "and so is the answer that the session keeps");
});

test("a state machine has the codecs, the version and the digest that it was given", (t) => {
  const apply = (state: { sum: number }, command: Uint8Array): Uint8Array => {
    state.sum += command[0]!;
    return command;
  };
  const plain = stateMachine({ initial: { sum: 0 }, apply });
  t.deepEqual([plain.version, plain.versionOf, plain.digest], [0, undefined, undefined]);
  t.throws(() => plain.query(null), { instanceOf: TypeError, message: /cannot be queried/ });
  const parts = { commands: bytes, results: bytes, version: 2, versionOf: () => 1 };
  const machine = stateMachine({ initial: { sum: 0 }, apply, digest: ({ sum }) => sum, ...parts });
  t.like(machine, parts);
  machine.apply(Uint8Array.of(3), end);
  t.is(machine.digest!(), 3);
});

test("a result with a symbol for a key is refused, like any other value that members could not store", (t) => {
  const bad = stateMachine({ initial: {}, apply: () => ({ a: 1, [Symbol("s")]: 1 }) });
  t.throws(() => bad.apply(null, end), { instanceOf: NotKeptError });
});

test("a state is refused if its restored copy would behave differently", (t) => {
  class Stack extends Array {}
  const memory = new Uint8Array(8);
  const named = (value: object): object => Object.assign(value, { total: 1 });
  for (const [part, message] of [
    [Object.defineProperty({}, "total", { get: () => 1, enumerable: true }), /\.part\.total is a getter/],
    [Object.defineProperty({}, "total", { set: () => {}, enumerable: true }), /getter or setter/],
    [Object.defineProperty({}, "total", { value: 1 }), /not enumerable/],
    [Object.create(named(Object.create(null))), /inherited/],
    [new Proxy({}, {}), /Proxy/],
    [new Stack(), /\.part is a Stack/],
    ...[[1], new Array(1), new Map(), new Set(), new Date(0)].map((one) => [named(one), /named properties/]),
    [Object.assign([], { [Symbol("s")]: 1 }), /named properties/],
    [[memory.subarray(3), memory.subarray(0, 4)], /overlap/],
  ] as [object, RegExp][]) {
    const refusal = { instanceOf: NotKeptError, message };
    t.throws(() => stateMachine({ initial: { part }, apply: () => 0 }), refusal);
    const machine = stateMachine({ initial: {}, apply: (state) => void Object.assign(state, { part }) });
    t.throws(() => machine.apply(null, end), refusal);
    t.throws(() => machine.snapshot(), refusal);
  }
  const initial = Object.freeze([
    memory.subarray(4),
    memory.subarray(0, 4),
    memory.slice(),
    [undefined],
    new Array(2),
  ]);
  t.notThrows(() => stateMachine({ initial, apply: () => 0 }));
});

test("a snapshot that is added to a state machine is refused, because its members would not use it", (t) => {
  const machine = Object.assign(stateMachine({ initial: {}, apply: () => 0 }), { snapshot: () => [] });
  t.throws(() => new Replica(machine), { name: "OptionError", message: /its own snapshot/ });
});
