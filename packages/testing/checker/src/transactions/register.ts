import type { Findings } from "./anomaly.ts";
import { stronglyConnected } from "./components.ts";
import { DependencyGraph } from "./graph.ts";
import { type ExternalRead, findLostUpdates, isValidValue } from "./reads.ts";
import { addRealTime, forEachPrecedence } from "./realtime.ts";
import { name, quote } from "./story.ts";
import {
  type Key,
  type RegisterStep,
  type Transaction,
  type Value,
  type Writes,
  writesOf,
} from "./transaction.ts";

/** A version of a register: a value, or null before the first write. */
type Version = Value | null;

/**
 * Infers dependencies from registers (Alvaro and Kingsbury 2020). Values are unique, so a read identifies its writer. The order
 * of versions is only partly known: null comes first, and the version that a transaction read comes before the one that it
 * wrote. With `linearizableKeys`, a write that ended before another write began also comes first.
 */
export function analyzeRegisters(
  transactions: readonly Transaction<RegisterStep>[],
  linearizableKeys: boolean,
  findings: Findings,
): DependencyGraph {
  const writes = writesOf(transactions, "w");
  const answered = transactions.filter((transaction) => transaction.hasResult);
  const reads = answered
    .flatMap((transaction) => externalReads(transaction, findings))
    .filter((read) => read.version === null || isValidValue(read, read.version, true, writes, findings));

  const graph = new DependencyGraph(transactions.length);
  for (const { index } of answered) graph.admit(index);
  for (const { key, version } of reads)
    if (version !== null) graph.admit(writes.get(key)!.get(version)!.transaction);

  findLostUpdates(
    reads.map((read) => ({ ...read, version: JSON.stringify(read.version) })),
    writes,
    findings,
  );
  for (const [key, ofKey] of Map.groupBy(reads, (read) => read.key)) {
    const versions = new Versions(key, writes, graph);
    versions.orderByReads(ofKey);
    if (linearizableKeys) versions.orderByTime(transactions);
    if (!versions.hasCycle(findings)) versions.addEdges(ofKey);
    else versions.addReadEdges(ofKey);
  }
  addRealTime(graph, transactions);
  return graph;
}

/** Returns a transaction's reads of other transactions' writes. Reads that contradict its own earlier steps are internal anomalies. */
function externalReads(transaction: Transaction<RegisterStep>, findings: Findings): ExternalRead<Version>[] {
  const known = new Map<Key, { version: Version; own: boolean }>();
  const reads: ExternalRead<Version>[] = [];
  for (const step of transaction.steps) {
    const key = step[1];
    if (step[0] === "w") {
      known.set(key, { version: step[2], own: true });
      continue;
    }
    const version = step[2] ?? null;
    const before = known.get(key);
    if (before && before.version !== version) {
      const story = (): string =>
        `internal: ${name(transaction.index)} read ${quote(key)} as ${quote(version)}, but its own earlier steps imply ${quote(before.version)}`;
      findings.add("internal", [transaction.index], story);
    }
    if (before?.own || before?.version === version) continue;
    known.set(key, { version, own: false });
    reads.push({ transaction: transaction.index, key, version });
  }
  return reads;
}

/** The versions of one key, and what is known about their order. */
class Versions {
  readonly #key: Key;
  readonly #graph: DependencyGraph;
  /** The writer of each version that is its transaction's last write to the key. Null is the initial state. */
  readonly #writer = new Map<Version, number | undefined>([[null, undefined]]);
  readonly #lastOf = new Map<number, Value>();
  readonly #after = new Map<Version, Set<Value>>();

  constructor(key: Key, writes: Writes, graph: DependencyGraph) {
    this.#key = key;
    this.#graph = graph;
    for (const [value, { transaction, final, aborted }] of writes.get(key) ?? []) {
      if (!final || aborted || !graph.has(transaction)) continue;
      this.#writer.set(value, transaction);
      this.#lastOf.set(transaction, value);
      this.#order(null, value);
    }
  }

  /** The version that a transaction read comes before the one that it wrote. */
  orderByReads(reads: readonly ExternalRead<Version>[]): void {
    for (const { transaction, version } of reads) {
      const written = this.#lastOf.get(transaction);
      if (written !== undefined) this.#order(version, written);
    }
  }

  /** If two writes did not overlap, the earlier write created the earlier version. */
  orderByTime(transactions: readonly Transaction<unknown>[]): void {
    const writing = [...this.#lastOf.keys()].map((index) => transactions[index]!);
    forEachPrecedence(writing, (a, b) => this.#order(this.#lastOf.get(a)!, this.#lastOf.get(b)!));
  }

  /** Whether the order of versions is cyclic, so that no dependencies can be inferred from it. */
  hasCycle(findings: Findings): boolean {
    const versions = [...this.#writer.keys()];
    const numbers = new Map(versions.map((version, i) => [version, i]));
    const successors = (node: number): number[] =>
      [...(this.#after.get(versions[node]!) ?? [])].map((value) => numbers.get(value)!);
    const components = stronglyConnected(versions.length, successors);
    for (const component of components) {
      const values = component.map((node) => versions[node]!);
      const transactions = values.map((value) => this.#writer.get(value)!);
      const story = (): string =>
        `cyclic-versions: ${transactions.map(name).join(", ")} wrote the versions ${values.map(quote).join(", ")} of ${quote(this.#key)}, whose order is cyclic`;
      findings.add("cyclic-versions", transactions, story);
    }
    return components.length > 0;
  }

  addEdges(reads: readonly ExternalRead<Version>[]): void {
    this.addReadEdges(reads);
    const readers = Map.groupBy(reads, (read) => read.version);
    for (const [version, later] of this.#after)
      this.#addOverwrites(version, later, readers.get(version) ?? []);
  }

  addReadEdges(reads: readonly ExternalRead<Version>[]): void {
    for (const { transaction, version } of reads) {
      const writer = this.#writer.get(version);
      if (writer === undefined || version === null) continue;
      this.#graph.add({ from: writer, to: transaction, kind: "wr", key: this.#key, after: version });
    }
  }

  #addOverwrites(before: Version, later: ReadonlySet<Value>, reads: readonly ExternalRead<Version>[]): void {
    const key = this.#key;
    const junction = this.#graph.junction();
    const writer = this.#writer.get(before);
    if (writer !== undefined) this.#graph.add({ from: writer, to: junction, kind: "ww", key, before });
    for (const { transaction: from } of reads) {
      const overwrote = this.#lastOf.has(from);
      this.#graph.add({ from, to: junction, kind: "rw", key, before, overwrote });
    }
    for (const value of later)
      this.#graph.add({ from: junction, to: this.#writer.get(value)!, kind: "ww", key, after: value });
  }

  #order(before: Version, after: Value): void {
    if (!this.#writer.has(before) || before === after) return;
    const later = this.#after.get(before);
    if (later) later.add(after);
    else this.#after.set(before, new Set([after]));
  }
}
