import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import type { Command } from "../../src/core/commands.ts";
import { allKeys, contains, type KeyRange, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { OwnedRanges, partsOf } from "../../src/core/shards/owned-ranges.ts";
import { stateLimits } from "../../src/core/state.ts";

const letters = ["", "a", "b", "c", "d", "e", "f"];
const range: fc.Arbitrary<KeyRange> = fc
  .tuple(fc.nat({ max: 5 }), fc.integer({ min: 1, max: 6 }))
  .map(([from, count]) => ({ from: letters[from]!, to: letters[from + count] ?? null }));

type Step =
  | { readonly type: "put"; readonly key: string }
  | { readonly type: "move"; readonly keys: KeyRange; readonly to: number };

const limits = { ...stateLimits, history: { revisionsMax: 12, bytesMax: 2 ** 20 } };

/** Three groups that give each other keys; each command is applied at once. */
class Trio {
  readonly machines = [0, 1, 2].map((i) => new Machine(limits, i));
  index = 0;

  apply(shard: number, command: Command) {
    return this.machines[shard]!.apply(command, { index: ++this.index, time: this.index });
  }

  put(shard: number, key: string, value: string) {
    return this.apply(shard, {
      type: "transaction",
      if: [],
      do: [{ type: "put", key, value, lease: 0 }],
      else: [],
    });
  }

  /** As the nodes do, every piece twice. */
  move(from: number, keys: KeyRange, to: number): boolean {
    const { refused } = this.apply(from, { type: "give", keys, to, pieceBytes: 10_000 });
    if (refused !== undefined) return false;
    const { state } = this.machines[from]!;
    const { until } = state.migration!;
    const entries = state.keyspace.page(keys, 1_000).entries;
    const take: Command = { type: "take", keys, from, until, entries };
    this.apply(to, take);
    this.apply(from, { type: "forget", until });
    this.apply(to, take);
    this.apply(from, { type: "forget", until });
    return true;
  }

  /** Puts where the key is, and moves what one shard has. */
  run(steps: readonly Step[]): void {
    for (const one of steps) {
      const [shard] = partsOf(this.owned, one.type === "put" ? oneKey(one.key) : one.keys).parts;
      if (one.type === "put") this.put(shard!.shard, one.key, "");
      else if (shard!.shard !== one.to) this.move(shard!.shard, one.keys, one.to);
    }
  }

  /** All that one can see of it. */
  get seen() {
    return this.machines.map(({ state: { keyspace, owned, received } }) => ({
      owned,
      received,
      entries: keyspace.page(allKeys, 1_000),
      numbers: [keyspace.revision, keyspace.compacted, keyspace.bytes, keyspace.digest],
    }));
  }

  get owned(): OwnedRanges[] {
    return this.machines.map(({ state }) => state.owned);
  }
}

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ type: fc.constant("put" as const), key: fc.constantFrom(...letters.slice(1), "aa", "dd") }),
  fc.record({ type: fc.constant("move" as const), keys: range, to: fc.nat({ max: 2 }) }),
);

test("every key has one owner during migrations, and its whole history can be read", async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const trio = new Trio();
      /** What each key was put at, in order. */
      const puts = new Map<string, number[]>();
      for (const [i, one] of steps.entries()) {
        if (one.type === "put") {
          const { parts } = partsOf(trio.owned, oneKey(one.key));
          const done = trio.put(parts[0]!.shard, one.key, `${i}`);
          t.is(done.refused, undefined);
          for (const other of [0, 1, 2])
            if (other !== parts[0]!.shard && trio.machines[other]!.state.isSharded)
              t.is(trio.put(other, one.key, "no").refused, "elsewhere");
          if (done.refused === undefined) puts.set(one.key, [...(puts.get(one.key) ?? []), done.revision]);
        } else {
          const from = trio.owned.findIndex((held) => held.has(one.keys));
          if (from >= 0 && from !== one.to) t.true(trio.move(from, one.keys, one.to));
        }
        const { parts, isWhole } = partsOf(trio.owned, allKeys);
        t.true(isWhole);
        t.is(parts.at(-1)!.keys.to, null);
      }
      for (const [key, revisions] of puts) {
        t.deepEqual(
          revisions,
          [...new Set(revisions)].sort((a, b) => a - b),
          "a key's revision rises",
        );
        for (const revision of revisions) {
          // Where it was then, if that is remembered.
          const { parts } = partsOf(trio.owned, oneKey(key), revision);
          if (parts.length === 0) continue;
          const { keyspace } = trio.machines[parts[0]!.shard]!.state;
          if (revision >= keyspace.compacted) t.is(keyspace.get(key, revision)?.revision, revision);
        }
      }
    }),
    { numRuns: 100 },
  );
});

test("a snapshot contains the owned ranges and the migrations of a shard", async (t) => {
  const steps = fc.array(step, { maxLength: 20 });
  await fc.assert(
    fc.property(steps, steps, async (before, after) => {
      const first = new Trio();
      first.run(before);
      const second = new Trio();
      second.index = first.index;
      for (const [i, machine] of second.machines.entries()) {
        const chunks = [...first.machines[i]!.snapshot()];
        await machine.restore(
          (async function* () {
            yield* chunks;
          })(),
        );
      }
      first.run(after);
      second.run(after);
      t.deepEqual(second.seen, first.seen);
    }),
    { numRuns: depth(50) },
  );
});

test("keys do not return before their own migration has ended", (t) => {
  const trio = new Trio();
  trio.put(0, "a", "1");
  const give = (from: number, to: number): Command => {
    const keys = oneKey("a");
    t.is(trio.apply(from, { type: "give", keys, to, pieceBytes: 10_000 }).refused, undefined);
    const { migration, keyspace } = trio.machines[from]!.state;
    return { type: "take", keys, from, until: migration!.until, entries: keyspace.page(keys, 1).entries };
  };
  const away = give(0, 1);
  trio.apply(1, away);
  const back = give(1, 0);
  // Else the end of its leaving would take it along.
  t.is(trio.apply(0, back).refused, "giving");
  trio.apply(0, { type: "forget", until: trio.machines[0]!.state.migration!.until });
  t.is(trio.apply(0, back).refused, undefined);
  t.is(trio.machines[0]!.state.keyspace.get("a")?.value, "1");
});

test("finds the parts of a range in the order of its keys", (t) => {
  const groups = [
    new OwnedRanges([{ from: "", to: "c", since: 0, until: null }]),
    new OwnedRanges([
      { from: "c", to: "f", since: 5, until: null },
      { from: "k", to: null, since: 0, until: null },
    ]),
  ];
  const { parts, isWhole } = partsOf(groups, { from: "b", to: "g" });
  t.deepEqual(
    parts.map(({ shard, keys }) => [shard, keys.from, keys.to]),
    [
      [0, "b", "c"],
      [1, "c", "f"],
    ],
  );
  t.false(isWhole, "f has no owner");
  t.true(partsOf(groups, { from: "d", to: "f" }).isWhole);
  t.false(partsOf(groups, { from: "d", to: "f" }, 4).isWhole, "not yet");
  t.true(contains(parts[1]!.held, "e"));
});
