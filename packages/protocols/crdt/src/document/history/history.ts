import type { ReadonlyCausalContext } from "@coterie/clocks";
import { firstIndex, getOrCreate } from "../../collections.ts";
import { Replicas } from "../../sequence/replicas.ts";
import type { Version } from "../../sequence/version.ts";
import type { Change } from "../lattices/change.ts";

/** The least number of operations between two calls of `noteDots` that are remembered. */
const DOTS_STEP = 64;

/** Consecutive operations of one replica: edits of one text or list, where their numbers start at `seq`, or lattice changes. */
export interface Run {
  readonly from: number;
  size: number;
  /** The key of the text or list; undefined for lattices. */
  readonly part: string | undefined;
  readonly seq: number;
  /** The lattice change, or a result that includes these changes, until it is discarded. */
  delta: Change | undefined;
}

/** The lattices at the start of the history, from which all later versions can be reconstructed. */
export interface Base {
  readonly seen: Version;
  /** The state of the lattices; undefined if they were empty. */
  readonly lattices: Uint8Array | undefined;
}

/**
 * All operations since history was last discarded, by replica. Texts and lists store their own operations, so the history only
 * records which part each operation belongs to. Lattice deltas are kept up to a limit. A replica that lacks a discarded delta
 * receives a part of the state instead, which has the same effect.
 */
export class History {
  readonly #bytesMax: number;
  /** Only the load of a document with packed keys uses this from outside. */
  runs: Map<string, Run[]> = new Map();
  #nexts: Map<string, number>;
  #size: number;
  #known: Replicas | undefined;
  /** For each replica with operations since the last `resetChanged`, its number of operations at that time. */
  #changed: Map<string, number> | undefined;
  /** The changes with deltas, by replica. */
  #young: Map<string, Run[]> | undefined;
  #old: Map<string, Run[]> | undefined;
  #youngBytes = 0;
  /** The last change. Its size has not been counted yet. */
  #newest: Run | undefined;
  #newestWriter = "";
  /** The start of the history; undefined if earlier versions are not kept. */
  base: Base | undefined;
  /** The replica whose operations were added last. */
  lastWriter = "";
  /** The change whose size was counted last. The runs of a result share it. */
  #counted: Change | undefined;
  /** For each replica, pairs of a number of operations and the last dot that these have created. */
  readonly #dots = new Map<string, number[]>();
  /** For the replicas that `firstOperationIn` was asked about: the number of operations examined, and the answers. */
  #firsts: Map<string, { to: number; readonly parts: Map<string, number> }> | undefined;

  constructor(bytesMax: number, nexts: Version = new Map(), base?: Base) {
    this.base = base;
    this.#bytesMax = bytesMax;
    this.#nexts = new Map(nexts);
    this.#size = sizeOf(nexts);
  }

  next(replica: string): number {
    return this.#nexts.get(replica) ?? 0;
  }

  version(): Map<string, number> {
    let last = "";
    for (const replica of this.#nexts.keys()) {
      if (replica < last) {
        // Keeps the order, so that the next call need not sort.
        this.#nexts = new Map([...this.#nexts].sort((a, b) => (a[0] < b[0] ? -1 : 1)));
        break;
      }
      last = replica;
    }
    return new Map(this.#nexts);
  }

  /** All writers, for looking up digests. */
  get known(): Replicas {
    if (this.#known === undefined) {
      this.#known = new Replicas(Number.POSITIVE_INFINITY);
      for (const replica of this.#nexts.keys()) this.#known.intern(replica);
    }
    return this.#known;
  }

  /**
   * The replicas with operations since the last `resetChanged`, each with its earlier number of operations. Before the first
   * reset, these are the replicas with operations after `start`.
   */
  changed(start: Version): Map<string, number> {
    if (this.#changed === undefined) {
      this.#changed = new Map();
      for (const replica of this.runs.keys()) this.#changed.set(replica, start.get(replica) ?? 0);
    }
    return this.#changed;
  }

  resetChanged(): void {
    this.#changed = new Map();
  }

  get writers(): number {
    return this.#nexts.size;
  }

  /** The number of operations ever seen. */
  get size(): number {
    return this.#size;
  }

  replicas(): Iterable<string> {
    return this.#nexts.keys();
  }

  add(replica: string, runs: readonly Run[]): void {
    for (const { part, seq, size, delta } of runs)
      if (part === undefined) this.addLatticeChanges(replica, size, delta);
      else this.addPartOperations(replica, part, seq, size);
  }

  addPartOperations(replica: string, part: string, seq: number, size: number): void {
    const last = this.runs.get(replica)?.at(-1);
    if (last !== undefined && last.seq + last.size === seq && last.part === part) last.size += size;
    else this.#push(replica, { from: this.next(replica), size, part, seq, delta: undefined });
    this.#advance(replica, size);
  }

  /** Appends a replica's next lattice changes: one with its delta, or several with their result or without deltas. */
  addLatticeChanges(replica: string, size: number, change: Change | undefined): void {
    // A result does not show the versions before it.
    const delta = this.base && change?.isResult ? undefined : change;
    this.#countNewest();
    const last = this.runs.get(replica)?.at(-1);
    const run = { from: this.next(replica), size, part: undefined, seq: 0, delta };
    const joins = delta === undefined && last !== undefined && isDiscarded(last);
    if (joins) last.size += size;
    else this.#push(replica, run);
    this.#advance(replica, size);
    if (delta === undefined) return;
    this.#newest = run;
    this.#newestWriter = replica;
  }

  /** Tells the context after a transaction or an update, so that `lastDotAt` has some answers. */
  noteDots(replica: string, context: ReadonlyCausalContext): void {
    const [pairs, next] = [this.#dots.get(replica), this.next(replica)];
    if (next - (pairs?.at(-2) ?? 0) < DOTS_STEP) return;
    if (pairs?.push(next, context.last(replica)) === undefined)
      this.#dots.set(replica, [next, context.last(replica)]);
  }

  /** A dot of a replica that its first `count` operations have created, as late as is known; 0 if none is. */
  lastDotAt(replica: string, count: number): number {
    const pairs = this.#dots.get(replica) ?? [];
    return pairs[2 * firstIndex(0, pairs.length / 2, (at) => pairs[2 * at]! > count) - 1] ?? 0;
  }

  /** The key of the text or list that an operation has edited. */
  partAt(replica: string, number: number): string | undefined {
    const runs = this.runs.get(replica) ?? [];
    const run = runs[firstIndex(0, runs.length, (at) => runs[at]!.from > number) - 1];
    return run && number < run.from + run.size ? run.part : undefined;
  }

  /** The number of a replica's first operation in a text or list. Examines each run only once. */
  firstOperationIn(replica: string, part: string): number | undefined {
    this.#firsts ??= new Map();
    const index = getOrCreate(this.#firsts, replica, () => ({ to: 0, parts: new Map<string, number>() }));
    if (!index.parts.has(part)) {
      for (const run of this.since(replica, index.to))
        if (run.part !== undefined && run.seq === 0) index.parts.set(run.part, run.from);
      index.to = this.next(replica);
    }
    return index.parts.get(part);
  }

  #advance(replica: string, size: number): void {
    const next = this.next(replica);
    if (next === 0) this.#known?.intern(replica);
    if (this.#changed?.has(replica) === false) this.#changed.set(replica, next);
    this.#nexts.set(replica, next + size);
    this.#size += size;
    this.lastWriter = replica;
  }

  /** A replica's runs with operations in `[from, to)`. The first run is trimmed to start at `from`. O(log n + result). */
  since(replica: string, from: number, to: number = Number.POSITIVE_INFINITY): Run[] {
    const runs = this.runs.get(replica) ?? [];
    const first = firstIndex(0, runs.length, (at) => runs[at]!.from + runs[at]!.size > from);
    let end = to === Number.POSITIVE_INFINITY ? runs.length : first;
    while (end < runs.length && runs[end]!.from < to) end++;
    const found = runs.slice(first, end);
    if (found.length > 0 && found[0]!.from < from) found[0] = rest(found[0]!, from - found[0]!.from);
    return found;
  }

  /** For each text or list with operations after a version: the first of these operations, by replica. */
  firstSeqs(
    version: Version,
    replicas: Iterable<string> = this.runs.keys(),
  ): Map<string, Map<string, number>> {
    const parts = new Map<string, Map<string, number>>();
    for (const replica of replicas) {
      for (const { part, seq } of this.since(replica, version.get(replica) ?? 0)) {
        if (part === undefined) continue;
        const firsts = getOrCreate(parts, part, () => new Map());
        if (!firsts.has(replica)) firsts.set(replica, seq);
      }
    }
    return parts;
  }

  /** For each text or list with operations before a version: the number of these operations, by replica. */
  countsAt(version: Version): Map<string, Map<string, number>> {
    const parts = new Map<string, Map<string, number>>();
    for (const [replica, seen] of version)
      for (const { from, size, part, seq } of this.runs.get(replica) ?? []) {
        if (from >= seen) break;
        if (part === undefined) continue;
        getOrCreate(parts, part, () => new Map()).set(replica, seq + Math.min(size, seen - from));
      }
    return parts;
  }

  /** Discards all deltas, and lets the history begin at the current version, at which the lattices have the given state. */
  restart(lattices: Uint8Array | undefined): void {
    this.base &&= { seen: this.version(), lattices };
    [this.#young, this.#old, this.#youngBytes, this.#newest] = [undefined, undefined, 0, undefined];
    for (const [replica, runs] of this.runs) {
      for (const run of runs) run.delta = undefined;
      this.runs.set(replica, joined(runs));
    }
  }

  /** Most writers have one run. An array that grows from empty would have room for seventeen. */
  #push(replica: string, run: Run): void {
    if (this.runs.get(replica)?.push(run) === undefined) this.runs.set(replica, [run]);
  }

  /**
   * Keeps two generations of changes, and discards the old generation when the young one is full. The size of a change is
   * counted only when the next change is added. By then, most changes have been sent, so their size is already known.
   */
  #countNewest(): void {
    const run = this.#newest;
    if (run === undefined) return;
    this.#newest = undefined;
    this.#young ??= new Map();
    getOrCreate(this.#young, this.#newestWriter, () => []).push(run);
    if (run.delta !== this.#counted) this.#youngBytes += run.delta!.sizeWithin(this.#bytesMax);
    this.#counted = run.delta!.isResult ? run.delta : undefined;
    if (2 * this.#youngBytes <= this.#bytesMax) return;
    for (const [replica, runs] of this.#old ?? []) {
      for (const old of runs) old.delta = undefined;
      this.runs.set(replica, joined(this.runs.get(replica)!));
    }
    this.#old = this.#young;
    this.#young = undefined;
    this.#youngBytes = 0;
  }
}

export function sizeOf(version: Version): number {
  let size = 0;
  for (const count of version.values()) size += count;
  return size;
}

export function countOf(runs: readonly Run[]): number {
  return runs.reduce((sum, { size }) => sum + size, 0);
}

/** Whether a run consists of lattice changes whose deltas were discarded. */
export function isDiscarded(run: Run): boolean {
  return run.part === undefined && run.delta === undefined;
}

function rest(run: Run, skip: number): Run {
  const { from, size, part, seq, delta } = run;
  return { from: from + skip, size: size - skip, part, seq: part === undefined ? 0 : seq + skip, delta };
}

function joined(runs: readonly Run[]): Run[] {
  const kept: Run[] = [];
  for (const run of runs) {
    const last = kept[kept.length - 1];
    if (last !== undefined && isDiscarded(last) && isDiscarded(run)) last.size += run.size;
    else kept.push(run);
  }
  return kept;
}
