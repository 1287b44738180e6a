import type { Findings } from "./anomaly.ts";
import { DependencyGraph } from "./graph.ts";
import { type ExternalRead, findLostUpdates, isValidValue } from "./reads.ts";
import { addRealTime } from "./realtime.ts";
import { name, quote } from "./story.ts";
import {
  type Key,
  type ListAppendStep,
  type Transaction,
  type Value,
  type Write,
  type Writes,
  writesOf,
} from "./transaction.ts";

type List = readonly Value[];

/**
 * Infers dependencies from append-only lists (Alvaro and Kingsbury 2020). Elements are unique, so a read of a key shows the
 * order of all appends that it saw.
 */
export function analyzeListAppend(
  transactions: readonly Transaction<ListAppendStep>[],
  findings: Findings,
): DependencyGraph {
  const writes = writesOf(transactions, "append");
  const answered = transactions.filter((transaction) => transaction.hasResult);
  const reads = answered.flatMap((transaction) => externalReads(transaction, findings));
  const valid = reads.filter((read) => isValidList(read, writes, findings));

  const graph = new DependencyGraph(transactions.length);
  for (const { index } of answered) graph.admit(index);
  // A transaction whose write was read has committed, even if its client does not know.
  for (const { key, version } of reads) {
    for (const value of version) {
      const write = writes.get(key)?.get(value);
      if (write && transactions[write.transaction]!.status === "unknown") graph.admit(write.transaction);
    }
  }

  findLostUpdates(
    valid.map((read) => ({ ...read, version: JSON.stringify([read.version.length, read.version.at(-1)]) })),
    writes,
    findings,
  );
  for (const [key, ofKey] of Map.groupBy(valid, (read) => read.key)) {
    const order = versionOrder(key, ofKey, findings);
    if (order) new KeyOrder(graph, key, order, writes, transactions).addEdges(ofKey, findings);
  }
  addRealTime(graph, transactions);
  return graph;
}

/**
 * Returns a transaction's reads of other transactions' writes: each list without the elements that the transaction itself had appended.
 * Reads that contradict its own earlier steps are internal anomalies.
 */
function externalReads(transaction: Transaction<ListAppendStep>, findings: Findings): ExternalRead<List>[] {
  const known = new Map<Key, { others: List | undefined; own: Value[] }>();
  const reads: ExternalRead<List>[] = [];
  for (const step of transaction.steps) {
    const key = step[1];
    const state = known.get(key) ?? { others: undefined, own: [] };
    known.set(key, state);
    if (step[0] === "append") {
      state.own.push(step[2]);
      continue;
    }
    const list = step[2] ?? [];
    const others = list.slice(0, Math.max(0, list.length - state.own.length));
    const endsWithOwn = equal(list.slice(others.length), state.own);
    if (!endsWithOwn || (state.others && !equal(state.others, others)))
      findings.add("internal", [transaction.index], () => {
        const expected = state.others ? quote([...state.others, ...state.own]) : `… ${quote(state.own)}`;
        return `internal: ${name(transaction.index)} read ${quote(key)} as ${quote(list)}, but its own earlier steps imply ${expected}`;
      });
    if (!endsWithOwn || (state.others && equal(state.others, others))) continue;
    state.others = others;
    reads.push({ transaction: transaction.index, key, version: others });
  }
  return reads;
}

/** Whether all elements of a list were appended by some transaction, and occur only once. */
function isValidList(read: ExternalRead<List>, writes: Writes, findings: Findings): boolean {
  const { transaction, key, version } = read;
  if (new Set(version).size < version.length) {
    const story = (): string =>
      `duplicate-elements: ${name(transaction)} read ${quote(key)} as ${quote(version)}, which contains an element twice`;
    findings.add("duplicate-elements", [transaction], story);
    return false;
  }
  let written = true;
  for (const [i, value] of version.entries()) {
    const clean = isValidValue(read, value, i === version.length - 1, writes, findings);
    if (!clean && !(writes.get(key)?.has(value) ?? false)) written = false;
  }
  return written;
}

/** Returns the longest list that was read. Undefined if any other list is not a prefix of it. */
function versionOrder(key: Key, reads: readonly ExternalRead<List>[], findings: Findings): List | undefined {
  const longest = reads.reduce((a, b) => (b.version.length > a.version.length ? b : a));
  const conflicting = reads.find(({ version }) => !equal(version, longest.version.slice(0, version.length)));
  if (!conflicting) return longest.version;
  const story = (): string =>
    `incompatible-order: ${name(longest.transaction)} read ${quote(key)} as ${quote(longest.version)}, ${name(conflicting.transaction)} as ${quote(conflicting.version)}: neither is a prefix of the other`;
  findings.add("incompatible-order", [longest.transaction, conflicting.transaction], story);
  return undefined;
}

interface Append {
  readonly value: Value;
  /** The transaction that appended the element. */
  readonly writer: number;
}

/** The order of the appends to one key, and the resulting edges. */
class KeyOrder {
  readonly #graph: DependencyGraph;
  readonly #key: Key;
  readonly #transactions: readonly Transaction<unknown>[];
  readonly #order: readonly Append[];
  /** Committed appends that no read returned. They come after all others, in unknown order. */
  readonly #unread: readonly Append[];
  readonly #unreadWriters: ReadonlySet<number>;
  readonly #junction: number;

  constructor(
    graph: DependencyGraph,
    key: Key,
    order: List,
    writes: Writes,
    transactions: readonly Transaction<unknown>[],
  ) {
    const ofKey = writes.get(key) ?? new Map<Value, Write>();
    const seen = new Set(order);
    this.#graph = graph;
    this.#key = key;
    this.#transactions = transactions;
    this.#order = order.map((value) => ({ value, writer: ofKey.get(value)!.transaction }));
    this.#unread = [...ofKey]
      .filter(([value, { transaction }]) => this.#isCommitted(transaction) && !seen.has(value))
      .map(([value, { transaction }]) => ({ value, writer: transaction }));
    this.#unreadWriters = new Set(this.#unread.map(({ writer }) => writer));
    this.#junction = graph.junction();
  }

  addEdges(reads: readonly ExternalRead<List>[], findings: Findings): void {
    for (const { value, writer } of this.#unread)
      this.#graph.add({ from: this.#junction, to: writer, kind: "ww", key: this.#key, after: value });
    this.#addWrites(findings);
    for (const { transaction, version } of reads) this.#addRead(transaction, version);
  }

  /** The graph also contains refusals, whose writes do not count. */
  #isCommitted(writer: number): boolean {
    return this.#graph.has(writer) && this.#transactions[writer]!.status !== "aborted";
  }

  #addWrites(findings: Findings): void {
    let before: Append | undefined;
    let aborted: Append | undefined;
    for (const entry of this.#order) {
      if (this.#transactions[entry.writer]!.status === "aborted") {
        aborted = entry;
        continue;
      }
      if (aborted) this.#reportDirtyUpdate(aborted, entry, findings);
      aborted = undefined;
      if (before) this.#addOverwrite(before, entry.writer, entry.value);
      before = entry;
    }
    if (before) this.#addOverwrite(before, this.#junction);
  }

  #addOverwrite(before: Append, to: number, after?: Value): void {
    this.#graph.add({ from: before.writer, to, kind: "ww", key: this.#key, before: before.value, after });
  }

  #addRead(reader: number, version: List): void {
    const key = this.#key;
    const last = version.at(-1);
    if (last !== undefined) {
      const { writer } = this.#order[version.length - 1]!;
      if (this.#isCommitted(writer))
        this.#graph.add({ from: writer, to: reader, kind: "wr", key, after: last });
    }
    // The next committed version. If the reader itself wrote it, later versions follow from that write.
    let place = version.length;
    while (place < this.#order.length && !this.#isCommitted(this.#order[place]!.writer)) place++;
    const next = this.#order[place];
    if (next?.writer === reader) return;
    const far = next
      ? { to: next.writer, after: next.value }
      : { to: this.#junction, overwrote: this.#unreadWriters.has(reader) };
    this.#graph.add({ from: reader, kind: "rw", key, before: last ?? null, ...far });
  }

  #reportDirtyUpdate(aborted: Append, next: Append, findings: Findings): void {
    const story = (): string =>
      `dirty-update: ${name(aborted.writer)} appended ${quote(aborted.value)} to ${quote(this.#key)} and was rolled back, but ${name(next.writer)} appended ${quote(next.value)} after it`;
    findings.add("dirty-update", [aborted.writer, next.writer], story);
  }
}

function equal(a: List, b: List): boolean {
  return a.length === b.length && a.every((value, i) => value === b[i]);
}
