import type { Host } from "@coterie/host";
import type { Dht } from "../src/index.ts";
import type { TableOptions } from "./geometries.ts";

type Settings = Readonly<Record<string, unknown>>;

/** The setting that the suites draw for `keepDeletedMs` and `bytesMax`. A saved plan is JSON, which has no `Infinity`. */
export const tombstoneSettings = { tombstones: ["by age", "for room", "in little room"] } as const;

export function tombstoneOptions(
  { tombstones = "by age" }: Settings,
  bytesMax = 16_384,
): Pick<TableOptions, "keepDeletedMs" | "bytesMax"> {
  if (tombstones === "by age") return {};
  return { keepDeletedMs: Number.POSITIVE_INFINITY, ...(tombstones !== "for room" && { bytesMax }) };
}

/** The tombstone of such a key exceeds 1/32 of the small `bytesMax`, and the suites' values. */
const keyLength = 512;
/** The tables whose long key has a tombstone that must stay. */
const deleters: WeakSet<Dht<unknown>> = new WeakSet();

/** With a small `bytesMax`, deletes long keys in the background: one that fits, or more than fit. */
export function withTombstones<Table extends Dht<unknown>>(
  table: Table,
  host: Host,
  { tombstones }: Settings,
): Table {
  const remove = (name: string): Promise<boolean> =>
    table.delete(`${host.id} ${name}`.padEnd(keyLength), { timeoutMs: 60_000 }).then(
      () => true,
      () => false,
    );
  if (tombstones === "in little room") void remove("kept").then((isDone) => isDone && deleters.add(table));
  if (tombstones === "beyond the room") for (let i = 0; i < 40; i++) void remove(`${host.epoch} ${i}`);
  return table;
}

/** Whether each tombstone that fits still has its copies. */
export function keepsTombstones(tables: readonly Dht<unknown>[]): boolean {
  const bytes = tables.reduce((sum, table) => sum + table.metrics().bytes!, 0);
  const kept = tables.filter((table) => deleters.has(table)).length;
  return bytes >= kept * Math.min(3, tables.length) * keyLength;
}
