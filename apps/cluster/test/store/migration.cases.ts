import { readFileSync } from "node:fs";
import { Machine } from "@coterie/store/internal/face";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import type { Command, Condition, Entry, Outcome } from "../../src/gen/store.ts";
import { StoreMigration } from "../../src/store/migration.ts";
import { entryOut, outcomeOf, transactionOf } from "../../src/store/store-codec.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const move: Command = { kind: { $case: "move", value: {} } };

/** The state machine of the first release, as a model: every change of a key gets the next revision. */
class FirstRelease {
  readonly entries = new Map<string, Entry>();
  #revision = 0;

  apply({ kind }: Command): Outcome {
    if (kind?.$case !== "put" && kind?.$case !== "remove") return { kind: undefined };
    const { key, condition } = kind.value;
    const revision = this.entries.get(key)?.revision ?? 0;
    const wanted = condition?.kind;
    const holds =
      wanted === undefined ||
      (wanted.$case === "present"
        ? wanted.value === revision > 0
        : revision > 0 && revision === wanted.value);
    if (!holds) return { kind: { $case: "refused", value: { revision } } };
    if (kind.$case === "remove") {
      const found = this.entries.delete(key);
      if (found) this.#revision++;
      return { kind: { $case: "removed", value: { found } } };
    }
    const { value, contentType } = kind.value;
    this.entries.set(key, { key, value, contentType, revision: ++this.#revision });
    return { kind: { $case: "written", value: { revision: this.#revision } } };
  }
}

/** Drives the state machine as a log does: commands and results are encoded and decoded. */
class Driven {
  readonly machine = new Machine();
  readonly migration = new StoreMigration(this.machine, this.machine);
  #index = 0;

  apply(command: Parameters<StoreMigration["apply"]>[0]) {
    const { commands, results } = this.migration;
    const index = ++this.#index;
    const result = this.migration.apply(commands.decode(commands.encode(command)), { index, time: index });
    return results.decode(results.encode(result));
  }

  /** Executes a command like `ReplicatedStore`. */
  execute(command: Command): Outcome {
    const outcome = this.apply(command) as Outcome;
    if (outcome.kind?.$case !== "moved") return outcome;
    const result = this.apply(transactionOf(command));
    if (!("succeeded" in result)) throw new Error("refused");
    return outcomeOf(command, result);
  }

  get entries() {
    const { keyspace } = this.migration.machine.state;
    return [...keyspace.in({ from: "", to: null })].map(entryOut);
  }
}

const condition = fc.oneof(
  { weight: 3, arbitrary: fc.constant<Condition | undefined>(undefined) },
  fc.nat(8).map((value): Condition => ({ kind: { $case: "revision", value } })),
  fc.boolean().map((value): Condition => ({ kind: { $case: "present", value } })),
);
const key = fc.constantFrom("a", "b", "ü/ß");
const change: fc.Arbitrary<Command> = fc.oneof(
  fc
    .record({ key, condition, value: fc.uint8Array({ maxLength: 3 }) })
    .map((put): Command => ({ kind: { $case: "put", value: { ...put, contentType: "text/plain" } } })),
  fc.record({ key, condition }).map((value): Command => ({ kind: { $case: "remove", value } })),
);

/** Entries in the order of their keys, with plain values. */
const plain = (entries: Iterable<Entry>): Entry[] =>
  Array.from(entries, (entry) => ({ ...entry, value: Uint8Array.from(entry.value) })).sort((a, b) =>
    a.key < b.key ? -1 : 1,
  );

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

async function whole(chunks: Chunks): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

async function* cut(chunks: Chunks, size: number) {
  const bytes = await whole(chunks);
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

test("results and revisions are the same before and after the migration", async (t) => {
  await fc.assert(
    fc.property(
      fc.array(change, { maxLength: 20 }),
      fc.nat(20),
      fc.nat(20),
      async (changes, movedAt, restartedAt) => {
        const before = new FirstRelease();
        let node = new Driven();
        for (const [i, command] of changes.entries()) {
          if (i === movedAt) t.is((node.apply(move) as Outcome).kind?.$case, "moved");
          if (i === restartedAt) {
            const other = new Driven();
            await other.migration.restore(cut(node.migration.snapshot(), 11));
            t.is(other.migration.digest(), node.migration.digest());
            node = other;
          }
          t.deepEqual(node.execute(command), before.apply(command));
        }
        t.deepEqual(plain(node.entries), plain(before.entries.values()));
      },
    ),
    { numRuns: depth(60) },
  );
});

test("a snapshot does not change while commands are applied", async (t) => {
  const node = new Driven();
  const put = (key: string): Command => ({
    kind: { $case: "put", value: { key, value: bytes("1"), contentType: "", condition: undefined } },
  });
  node.apply(put("a"));
  const before = await whole(node.migration.snapshot());
  const chunks = node.migration.snapshot();
  node.apply(put("a"));
  node.apply(put("b"));
  t.deepEqual(await whole(chunks), before);
});

test("a truncated or too long snapshot is rejected, and the state is unchanged", async (t) => {
  const put: Command = {
    kind: { $case: "put", value: { key: "a", value: bytes("1"), contentType: "", condition: undefined } },
  };
  const source = new Driven();
  source.apply(put);
  const stored = await whole(source.migration.snapshot());
  for (const wrong of [
    stored.subarray(0, 0),
    stored.subarray(0, -1),
    stored.subarray(0, 5),
    Buffer.concat([stored, stored]),
  ]) {
    const node = new Driven();
    node.apply(put);
    await t.throwsAsync(node.migration.restore(cut([wrong], 7)), { code: "SNAPSHOT" });
    t.is(node.entries.length, 1);
  }
});

test("an unknown command of a newer version changes nothing", (t) => {
  const node = new Driven();
  t.deepEqual(node.apply({ kind: undefined }), { kind: undefined });
  t.deepEqual(node.entries, []);
});

test("a transaction succeeds or names the key with another revision, in the store too", (t) => {
  const node = new Driven();
  node.apply(move);
  const put = (name: string): Command => ({
    kind: { $case: "put", value: { key: name, value: bytes(name), contentType: "", condition: undefined } },
  });
  const together = (name: string, revision: number): Command => ({
    kind: {
      $case: "together",
      value: {
        checks: [{ key: name, condition: { kind: { $case: "revision", value: revision } } }],
        commands: [put("b"), { kind: { $case: "remove", value: { key: "c", condition: undefined } } }],
      },
    },
  });
  node.execute(put("a"));
  t.deepEqual(node.execute(together("a", 7)), { kind: { $case: "unmet", value: { key: "a", revision: 1 } } });
  t.deepEqual(node.execute(together("a", 1)), {
    kind: {
      $case: "done",
      value: {
        outcomes: [
          { kind: { $case: "written", value: { revision: 2 } } },
          { kind: { $case: "removed", value: { found: false } } },
        ],
      },
    },
  });
});

test("a backup is only restored into an empty store, completely, and no revision is reused", (t) => {
  const node = new Driven();
  const fill = (part: number, last = false): Outcome => {
    const entries = last ? [] : [{ key: "k", value: bytes("v"), contentType: "", revision: 40 }];
    const value = { restore: "one", part, entries, revision: last ? 50 : 0, last, dropped: false };
    return node.apply({ kind: { $case: "fill", value } }) as Outcome;
  };
  const put: Command = {
    kind: { $case: "put", value: { key: "a", value: bytes("1"), contentType: "", condition: undefined } },
  };
  node.apply(move);
  node.execute(put);
  t.is(fill(0).kind?.$case, "refused");
  node.execute({ kind: { $case: "remove", value: { key: "a", condition: undefined } } });
  t.is(fill(0).kind?.$case, "filled");
  t.is(node.execute(put).kind?.$case, "restoring");
  t.is((node.apply(move) as Outcome).kind?.$case, "restoring");
  t.is(fill(1, true).kind?.$case, "filled");
  t.is((node.apply(move) as Outcome).kind?.$case, "moved");
  t.is(fill(1, true).kind?.$case, "filled", "a retry after a lost response");
  t.like(node.entries, [{ key: "k", revision: 40 }]);
  const { kind } = node.execute(put);
  t.true(kind?.$case === "written" && kind.value.revision > 50);
});

interface Stored {
  readonly commands: readonly string[];
  readonly snapshot: string;
  readonly entries: readonly (readonly [key: string, revision: number, contentType: string, value: string])[];
}

const base64 = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, "base64"));

for (const commit of ["c4da70b", "f67a3ce"])
  for (const form of ["commands", "snapshot"] as const)
    test(`${form} stored by ${commit} are readable before and after the migration`, async (t) => {
      const file = new URL(`../stored/${commit}.json`, import.meta.url);
      const stored = JSON.parse(readFileSync(file, "utf8")) as Stored;
      const node = new Driven();
      if (form === "snapshot") await node.migration.restore(cut([base64(stored.snapshot)], 9));
      else for (const command of stored.commands) node.apply(node.migration.commands.decode(base64(command)));
      for (const isMoved of [false, true]) {
        if (isMoved) node.apply(move);
        t.deepEqual(
          node.entries.map(({ key, revision, contentType, value }) => [
            key,
            revision,
            contentType,
            Buffer.from(value).toString("base64"),
          ]),
          stored.entries.map((entry) => [...entry]),
        );
      }
      const newest = Math.max(...stored.entries.map(([, revision]) => revision));
      const value = { key: "new", value: bytes(""), contentType: "", condition: undefined };
      t.deepEqual(node.execute({ kind: { $case: "put", value } }), {
        kind: { $case: "written", value: { revision: newest + 1 } },
      });
    });
