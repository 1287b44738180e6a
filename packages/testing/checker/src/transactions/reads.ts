import type { Findings } from "./anomaly.ts";
import { name, quote } from "./story.ts";
import type { Key, Value, Writes } from "./transaction.ts";

/** A committed or refused transaction's read of a version written by another transaction. */
export interface ExternalRead<Version> {
  readonly transaction: number;
  readonly key: Key;
  readonly version: Version;
}

/**
 * Checks a value that a transaction read: whether it was written at all (garbage-read), whether its writer was rolled back
 * (G1a), and whether its writer overwrote it (G1b, only if `isVersion`, so not for earlier elements of a list). Returns whether
 * dependencies can be inferred from the value.
 */
export function isValidValue(
  read: ExternalRead<unknown>,
  value: Value,
  isVersion: boolean,
  writes: Writes,
  findings: Findings,
): boolean {
  const { transaction, key } = read;
  const write = writes.get(key)?.get(value);
  const saw = `${name(transaction)} read ${quote(value)} of ${quote(key)}`;
  if (!write) {
    findings.add("garbage-read", [transaction], () => `garbage-read: ${saw}, which was never written`);
    return false;
  }
  const writer = write.transaction;
  if (writer === transaction) {
    findings.add("internal", [transaction], () => `internal: ${saw} before it wrote that value itself`);
    return false;
  }
  if (write.aborted) {
    const story = `G1a: ${saw}, which ${name(writer)} wrote, and ${name(writer)} was rolled back`;
    findings.add("G1a", [writer, transaction], () => story);
    return false;
  }
  if (isVersion && !write.final) {
    const story = `G1b: ${saw}, which ${name(writer)} wrote and overwrote before it committed`;
    findings.add("G1b", [writer, transaction], () => story);
  }
  return true;
}

/** Finds committed transactions that read the same version of a key and all wrote the key. */
export function findLostUpdates(
  reads: readonly ExternalRead<string>[],
  writes: Writes,
  findings: Findings,
): void {
  const writers = new Map<Key, Set<number>>();
  for (const [key, values] of writes)
    writers.set(
      key,
      new Set([...values.values()].filter((write) => !write.aborted).map((write) => write.transaction)),
    );
  const readers = new Map<string, { key: Key; transactions: Set<number> }>();
  for (const { key, version, transaction } of reads) {
    if (!writers.get(key)?.has(transaction)) continue;
    const place = JSON.stringify([key, version]);
    const group = readers.get(place) ?? { key, transactions: new Set() };
    readers.set(place, group);
    group.transactions.add(transaction);
  }
  for (const { key, transactions } of readers.values()) {
    if (transactions.size < 2) continue;
    const all = [...transactions];
    const story = (): string =>
      `lost-update: ${all.map(name).join(", ")} read the same version of ${quote(key)} and all wrote it without seeing each other's update`;
    findings.add("lost-update", all, story);
  }
}
