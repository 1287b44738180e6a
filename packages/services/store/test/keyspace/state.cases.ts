import { values } from "@coterie/state-machine";
import test from "ava";
import * as fc from "fast-check";
import type { Command, Operation } from "../../src/core/commands.ts";
import { compact } from "../../src/core/encoding/codec.ts";
import { commands, results } from "../../src/core/encoding/put-codec.ts";
import { readKeys, type StoredKey, writeKeys } from "../../src/core/encoding/stored-keys.ts";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { State, type StateLimits, stateLimits } from "../../src/core/state.ts";
import { keys } from "../support/draws.ts";
import { Model } from "../support/model.ts";
import { everythingOf, story } from "../support/stories.ts";

const limits = (revisionsMax: number): StateLimits => ({
  ...stateLimits,
  history: { revisionsMax, bytesMax: 2 ** 20 },
});

test("returns the same as full copies of each revision, as far back as the history reaches", async (t) => {
  await fc.assert(
    fc.property(story, fc.integer({ min: 1, max: 50 }), (commands, revisionsMax) => {
      const state = new State(limits(revisionsMax));
      const model = new Model();
      let time = 0;
      for (const [i, [drawn, passed]] of commands.entries()) {
        time += passed;
        const at = { index: i + 1, time };
        const before = model.revision;
        model.apply(drawn, at);
        state.apply(drawn, at);
        t.is(state.keyspace.revision, model.revision);
        for (
          let revision = Math.max(before, state.keyspace.compacted) + 1;
          revision <= model.revision;
          revision++
        ) {
          const changed = state.keyspace.changesAfter(revision - 1)!.changes.map((one) => one.key);
          const [old, now] = [model.copies[revision - 1]!, model.copies[revision]!];
          const differ = keys.filter((one) => old.get(one)?.revision !== now.get(one)?.revision);
          t.deepEqual([...changed].sort(), differ.sort());
        }
      }
      t.is(state.keyspace.compacted, Math.max(1, model.revision - revisionsMax));
      t.is(state.keyspace.size, model.in(allKeys, model.revision).length);
      for (let revision = state.keyspace.compacted; revision <= model.revision; revision++)
        t.deepEqual(state.keyspace.page(allKeys, 1_000, revision).entries, model.in(allKeys, revision));
      t.deepEqual([...state.leases].map(({ id }) => id).sort(), [...model.leases.keys()].sort());
    }),
    { numRuns: 50 },
  );
});

async function* chunked(chunks: Iterable<Uint8Array>, bytes: number): AsyncIterable<Uint8Array> {
  for (const chunk of chunks)
    for (let i = 0; i < chunk.length; i += bytes) yield chunk.subarray(i, i + bytes);
}

test("a snapshot contains the state at the time of the call, and a restored member continues in the same way", async (t) => {
  await fc.assert(
    fc.property(story, story, fc.integer({ min: 1, max: 3 }), async (before, after, revisionsMax) => {
      const first = new Machine(limits(revisionsMax));
      const second = new Machine(limits(revisionsMax));
      let at = { index: 0, time: 0 };
      const next = (passed: number) => (at = { index: at.index + 1, time: at.time + passed });
      for (const [drawn, passed] of before) first.apply(drawn, next(passed));
      const then = everythingOf(first.state);
      const chunks = first.snapshot();
      const results = after.map(([drawn, passed]) => [drawn, next(passed), first.apply(drawn, at)] as const);
      await second.restore(chunked(chunks, 7));
      t.deepEqual(everythingOf(second.state), then);
      for (const [drawn, position, result] of results) t.deepEqual(second.apply(drawn, position), result);
      t.deepEqual(everythingOf(second.state), everythingOf(first.state));
      t.is(second.digest(), first.digest());
      t.is(second.state.keyspace.bytes, first.state.keyspace.bytes);
      t.is(second.state.keyspace.size, first.state.keyspace.size);
    }),
    { numRuns: 30 },
  );
});

test("starts with existing keys and their revisions", async (t) => {
  const machine = new Machine();
  const kept = (key: string, revision: number) => ({
    key,
    value: key,
    created: revision,
    revision,
    version: 1,
    lease: 0,
  });
  machine.begin(70, [kept("a", 3), kept("b", 70)]);
  const put = (key: string): Command => ({
    type: "transaction",
    if: [{ keys: oneKey("a"), target: "revision", relation: "=", operand: 3 }],
    do: [{ type: "put", key, value: "", lease: 0 }],
    else: [],
  });
  t.like(machine.apply(put("b"), { index: 1, time: 1 }), { succeeded: true, revision: 71 });
  const copy = new Machine();
  await copy.restore(chunked(machine.snapshot(), 9));
  t.deepEqual(
    copy.state.keyspace.page(allKeys, 9).entries.map(({ key, revision }) => [key, revision]),
    [
      ["a", 3],
      ["b", 71],
    ],
  );
  machine.begin(0, []);
  t.like(machine.apply({ ...put("c"), if: [] } as Command, { index: 2, time: 2 }), { revision: 1 });
});

test("a large snapshot has bounded chunks, and an incomplete one is refused", async (t) => {
  const machine = new Machine();
  for (let i = 1; i <= 300; i++)
    machine.apply(
      {
        type: "transaction",
        if: [],
        do: [{ type: "put", key: `k${i}`, value: "\xff".repeat(5_000), lease: 0 }],
        else: [],
      },
      { index: i, time: i },
    );
  const chunks = [...machine.snapshot()];
  machine.apply({ type: "compact", revision: machine.state.revision }, { index: 301, time: 301 });
  // With and without a history.
  for (const some of [chunks, [...machine.snapshot()]]) {
    t.true(some.length > 4);
    t.true(some.every(({ length }) => length < 300_000));
  }
  await t.throwsAsync(
    new Machine().restore(chunked(chunks.slice(0, -1).concat(chunks.at(-1)!.subarray(0, 99)), 65_536)),
  );
  await t.throwsAsync(new Machine().restore(chunked([], 1)));
});

test("commands preserve every byte, and need no more space", (t) => {
  const codec = compact<string[]>();
  const all = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i));
  t.deepEqual(codec.decode(codec.encode(["text", all])), ["text", all]);
  t.true(codec.encode(["\xff".repeat(1_000)]).length < 1_010);
});

test("enforces its limits, and changes nothing if one is exceeded", (t) => {
  const state = new State({ ...stateLimits, bytesMax: 400, changesMax: 2, leasesMax: 1 });
  let index = 0;
  const put = (name: string, value = "", on = 0): Operation => ({ type: "put", key: name, value, lease: on });
  const run = (...operations: Operation[]) =>
    state.apply({ type: "transaction", if: [], do: operations, else: [] }, { index: ++index, time: 0 });
  t.is(run(put("a"), put("b")).refused, undefined);
  t.is(run(put("a"), put("b"), put("c")).refused, "changes");
  t.is(run(put("c", "x".repeat(100))).refused, "full");
  t.is(run(put("a", "x".repeat(98))).refused, undefined, "exactly full");
  t.is(run(put("a", "x".repeat(99))).refused, "full");
  t.is(run(put("a", "x".repeat(97))).refused, undefined);
  t.is(run(put("a"), put("b", "", 99)).refused, "lost");
  t.is(state.keyspace.get("a")?.value.length, 97);
  const grant = () => state.apply({ type: "grant", ttlMs: 5 }, { index: ++index, time: 0 });
  t.is(grant().refused, undefined);
  t.is(grant().refused, "leases");
});

test("data next to the keys guards commands, and is part of snapshots", async (t) => {
  const machine = new Machine();
  const apply = (command: Command) => machine.apply(command, { index: 1, time: 0 });
  const put = { type: "transaction", if: [], do: [{ type: "delete", keys: allKeys }], else: [] } as const;
  t.is(apply({ ...put, guard: 0 }).refused, undefined);
  t.is(apply({ type: "keep", kept: "\xff", guard: 0 }).refused, undefined);
  t.is(apply({ type: "keep", kept: "late", guard: 0 }).refused, "guard");
  t.is(apply({ ...put, guard: 0 }).refused, "guard");
  t.is(apply(put).refused, undefined, "without a guard");
  const restored = new Machine();
  await restored.restore(
    (async function* () {
      yield* machine.snapshot();
    })(),
  );
  t.deepEqual(restored.state.kept, { changes: 1, text: "\xff" });
});

test("a lease lasts exactly for its TTL", (t) => {
  const state = new State(stateLimits);
  state.apply({ type: "grant", ttlMs: 100 }, { index: 1, time: 50 });
  const put: Operation = { type: "put", key: "held", value: "", lease: 1 };
  state.apply({ type: "transaction", if: [], do: [put], else: [] }, { index: 2, time: 60 });
  state.apply({ type: "tick" }, { index: 3, time: 149 });
  t.truthy(state.keyspace.get("held"));
  t.is(state.apply({ type: "renew", lease: 1 }, { index: 4, time: 150 }).refused, "lost");
  t.is(state.keyspace.get("held"), undefined);
});

const general = compact<Command>();
const bytes = fc.oneof(
  fc.string({ unit: "binary-ascii", maxLength: 300 }),
  fc.uint8Array({ maxLength: 5 }).map((array) => Buffer.from(array).toString("latin1")),
);
const put = fc
  .tuple(
    bytes,
    bytes,
    fc.constantFrom(0, 0, 0, 7),
    fc.constantFrom("after", "guard"),
    fc.option(fc.maxSafeNat()),
  )
  .map(([key, value, lease, name, number]): Command => {
    const transaction = { type: "transaction", if: [], do: [{ type: "put", key, value, lease }], else: [] };
    return { ...transaction, ...(number === null ? {} : { [name]: number }) } as Command;
  });
const command = fc.oneof(
  { weight: 3, arbitrary: put },
  story.map((drawn) => drawn[0]?.[0] ?? ({ type: "tick" } as const)),
);

test("puts are encoded like any other value", async (t) => {
  await fc.assert(
    fc.property(command, fc.nat(), (drawn, at) => {
      const written = commands.encode(drawn);
      t.deepEqual(Buffer.from(written), Buffer.from(general.encode(drawn)));
      t.deepEqual(commands.decode(written), drawn);
      // What is no command is refused as before, and never received for a put.
      const cut = written.subarray(0, at % written.length);
      t.throws(() => commands.decode(cut));
    }),
    { numRuns: 100 },
  );
});

test("results of puts are encoded like any other value", async (t) => {
  const text = fc.oneof(fc.string({ unit: "binary-ascii" }), fc.constant("\xff"));
  const key = fc.tuple(text, text, fc.nat(), fc.nat(), fc.nat(), fc.nat());
  await fc.assert(
    fc.property(fc.nat(), fc.option(key), fc.nat(), (revision, drawn, at) => {
      const [key = "", value = "", created = 0, changed = 0, version = 0, lease = 0] = drawn ?? [];
      const previous = drawn && { key, value, created, revision: changed, version, lease };
      const answer = { revision, succeeded: true, answers: [{ previous }], lease: 0 };
      const written = results.encode(answer);
      t.deepEqual(Buffer.from(written), Buffer.from(values().encode(answer)));
      t.deepEqual(results.decode(written), answer);
      t.throws(() => results.decode(written.subarray(0, at % written.length)));
    }),
  );
});

test("keys of snapshots are encoded like any other value", async (t) => {
  const records = compact<{ readonly base: readonly StoredKey[] }>();
  const number = fc.maxSafeNat();
  const head = Buffer.from(records.encode({ base: [] })).subarray(0, -2);
  await fc.assert(
    fc.property(fc.array(fc.tuple(bytes, bytes, number, number, number, number)), fc.nat(), (base, at) => {
      const written = writeKeys(head, base)!;
      t.deepEqual(written, Buffer.from(records.encode({ base })));
      t.deepEqual(readKeys(head, written), base);
      t.is(readKeys(head, written.subarray(0, at % written.length)), undefined);
    }),
  );
});
