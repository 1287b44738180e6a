import { readFileSync } from "node:fs";
import test from "ava";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { type State, stateLimits } from "../../src/core/state.ts";

interface Stored {
  readonly commands: readonly (readonly [time: number, command: string])[];
  readonly snapshot: string;
}

function read<Content>(commit: string): Content {
  return JSON.parse(readFileSync(new URL(`../stored/${commit}.json`, import.meta.url), "utf8")) as Content;
}

const bytes = (base64: string): Uint8Array => Uint8Array.from(Buffer.from(base64, "base64"));
const utf8 = (text: string): string => Buffer.from(text).toString("latin1");

/** What a member does with its folder: it restores the snapshot, or applies its log again. */
const openings: Record<string, (stored: Stored, group?: number) => Promise<Machine>> = {
  async snapshot({ snapshot }, group) {
    const machine = new Machine(stateLimits, group);
    await machine.restore(
      (async function* () {
        yield bytes(snapshot);
      })(),
    );
    return machine;
  },
  async log({ commands }, group) {
    const machine = new Machine(stateLimits, group);
    for (const [i, [time, command]] of commands.entries())
      machine.apply(machine.commands.decode(bytes(command)), { index: i + 1, time });
    return machine;
  },
};

for (const [what, open] of Object.entries(openings))
  test(`a stored ${what} opens, and can be continued`, async (t) => {
    const machine = await open(read("5be0367"));
    const { keyspace } = machine.state;
    const entriesAt = (revision?: number) =>
      keyspace
        .page(allKeys, 100, revision)
        .entries.map((one) => [one.key, one.value, one.revision, one.version]);
    t.deepEqual([keyspace.revision, keyspace.compacted], [8, 3]);
    const key = ["config/key", "\0\x01\xfe\xff", 2, 1];
    const up = [
      ["up/a", "10.0.0.1", 4, 1],
      ["up/b", "10.0.0.2", 4, 1],
    ];
    t.deepEqual(entriesAt(), [key, ["config/next", "1", 8, 1], ["config/web", "new", 7, 3], ...up]);
    t.deepEqual(entriesAt(5), [key, ["config/old", "x", 3, 1], ["config/web", utf8("größer"), 5, 2], ...up]);
    t.deepEqual(
      keyspace.changesAfter(5)?.changes.map((one) => [one.key, one.version, one.previous?.revision]),
      [["config/old", 0, 3]],
    );
    // The first lease ends, the second was renewed.
    machine.apply({ type: "tick" }, { index: 100, time: 1_020 });
    t.deepEqual([keyspace.get("up/a"), keyspace.get("up/b")?.lease, keyspace.revision], [undefined, 4, 9]);
    // And such a store goes on as one group of several.
    const give = { type: "give", keys: oneKey("config/web"), to: 1, pieceBytes: 10_000 } as const;
    t.is(machine.apply(give, { index: 101, time: 1_021 }).refused, undefined);
    t.is(machine.state.migration?.until, 64);
  });

for (const [what, open] of Object.entries(openings))
  test(`a stored ${what} of several shards opens while a key migrates`, async (t) => {
    const { groups } = read<{ readonly groups: readonly Stored[] }>("45e50eb");
    const machines = await Promise.all(groups.map(open));
    const [first, second] = machines.map(({ state }) => state) as [State, State];
    const entriesOf = ({ keyspace }: State) =>
      keyspace.page(allKeys, 100).entries.map((one) => [one.key, one.value, one.created, one.revision]);
    t.deepEqual([first.keyspace.revision, second.keyspace.revision], [500, 321]);
    t.deepEqual(entriesOf(first), [["a", "1", 2, 2]]);
    t.deepEqual(entriesOf(second), [
      ["b", "held", 2, 3],
      ["c", "new", 2, 257],
    ]);
    t.true(first.owned.has({ from: "b", to: "d" }, 10), "it had them, and knows what they were");
    t.is(first.keyspace.get("b", 2)?.value, "\0\xff");
    const { keys, to, until } = second.migration!;
    const { entries } = second.keyspace.page(keys, 10);
    t.is(to, 0);
    machines[0]!.apply({ type: "take", keys, from: 1, until, entries }, { index: 100, time: 70 });
    machines[1]!.apply({ type: "forget", until }, { index: 100, time: 70 });
    t.deepEqual(entriesOf(first)[1], ["c", "new", 2, 257]);
    machines[1]!.apply({ type: "tick" }, { index: 101, time: 1_010 });
    t.deepEqual(entriesOf(second), [], "the lease came along");
  });
