// An object keeps the results of its latest calls with an id. Of many earlier ids, it keeps only fingerprints, in blocks.
import { fingerprint } from "../fingerprint.ts";
import { type Outcome, resultOf } from "./outcome.ts";

/** The wall clocks of two nodes may differ by this much, and a repeated call may have waited this long. */
const marginMs = 5_000;
/** A call must not fail for ever because its caller's object has forgotten how often it ran. That takes an hour if it has no state. */
const failureMs = 1_800_000;
/** A run that repeats these calls hears of the later ones. */
export const nextMax = 16;
const blockIdsMax = 250;
export const blocksKept = 400;

/** How many objects a call names as its callees, and how many of them a second run asks. */
export const calleesMax = 100;

/** Where an inner call has come from, and where its effects are. */
export interface Path {
  readonly via?: readonly string[] | undefined;
  /** The objects in which the method's own inner calls have had an effect, each as `type/name`. */
  readonly callees?: readonly string[] | undefined;
}

/** An entry of an object's list of results. An id that a method has not chosen itself has the form of a `via`. */
export function idEntry(id: string, outcome: Outcome, at: number, { via = [], callees }: Path = {}): string {
  const others = via.filter((call) => call !== id);
  const path = callees ? [others, callees] : others.length > 0 ? [others] : [];
  return `${JSON.stringify([id, at, ...path])}\n${outcome}`;
}

/** The runs of a call with an id that have called other objects, and have ended without a stored result. */
export interface EarlierRuns {
  readonly count: number;
  /** The keys of their inner calls that have had an effect. */
  readonly effects: readonly string[];
}

/** The id under which the effects of such a run are stored. The first run has the number 0. */
export const runIdOf = (id: string, run: number): string => `?${fingerprint(id)}.${run}`;

interface Result extends Path {
  readonly outcome: Outcome;
  readonly at: number;
}

interface Block {
  /** The wall clock at the block's oldest call. */
  readonly at: number;
  /** Whether the object has forgotten no id before this block. */
  readonly isFirst: boolean;
  readonly ids: readonly string[];
}

/** The ids of an object's latest calls, oldest first. */
export class RecentIds {
  readonly #calls: Map<string, Result> = new Map();
  readonly #blocks: Block[] = [];
  readonly #fingerprints: Set<string> = new Set();
  readonly #hasEvictedBefore: boolean;

  /** `hasEvicted` tells whether the stored list of results has lost entries. */
  constructor(hasEvicted: boolean) {
    this.#hasEvictedBefore = hasEvicted;
  }

  /**
   * Returns the outcome of a call that was applied, undefined for a new call, and null if the id is too old to tell. `firstAt` is
   * the wall clock at the first call with this id, if the caller knows it.
   */
  recall(id: string, firstAt: number | undefined): Outcome | null | undefined {
    const known = this.#calls.get(id);
    if (known) return known.outcome;
    if (this.#blocks.length > 0 && this.#fingerprints.has(fingerprint(id))) return null;
    const [block] = this.#blocks;
    if (firstAt === undefined || (block ? block.isFirst : !this.#hasEvictedBefore)) return undefined;
    const oldest = block ?? this.#calls.values().next().value;
    return oldest !== undefined && oldest.at >= firstAt - marginMs ? null : undefined;
  }

  /** Returns the failure that was recently stored under an id. */
  failure(id: string, now: number): Outcome | undefined {
    const known = this.#calls.get(id);
    return known && known.at > now - failureMs ? known.outcome : undefined;
  }

  /** Returns the keys of the next calls that have the same origin as the call with this id. */
  nextOf(id: string, origin: string): string[] {
    const prefix = `${origin}.`;
    const isOwn = (call: string): boolean => call.startsWith(prefix);
    const keys = new Set<string>();
    let isAfter = false;
    for (const [other, { via }] of this.#calls) {
      const call = isOwn(other) ? other : via?.find(isOwn);
      if (call === undefined) continue;
      if (isAfter && keys.add(call.slice(prefix.length)).size >= nextMax) break;
      isAfter ||= other === id;
    }
    return [...keys];
  }

  /** Whether an earlier run of the call with this id has had an effect in other objects. */
  hasCallees(id: string): boolean {
    const known = this.#calls.get(id);
    return known ? known.callees !== undefined : this.#calls.has(runIdOf(id, 0));
  }

  /** Returns the first id that an inner call has left here, also through other objects, and where its effects have gone on to. */
  traceOf(call: string): { readonly firstId: string | undefined; readonly callees: readonly string[] } {
    const own = [...this.#calls].filter(([id, { via }]) => id === call || via?.includes(call));
    return { firstId: own[0]?.[0], callees: own.flatMap(([, { callees = [] }]) => callees) };
  }

  earlierRuns(id: string): EarlierRuns {
    let latest: Outcome | null = null;
    for (let count = 0; ; count++) {
      const found = this.recall(runIdOf(id, count), undefined);
      if (found === undefined) return { count, effects: latest ? (resultOf(latest) as string[]) : [] };
      latest = found;
    }
  }

  /** Returns the new blocks, which must be stored with the call. */
  add(id: string, outcome: Outcome, at: number, kept: number, path?: Path): string[] {
    const added: string[] = [];
    this.#calls.set(id, { outcome, at, ...path });
    for (const [oldest, call] of this.#calls) {
      if (this.#calls.size <= kept) break;
      // A block also takes the ids that leave next, so most calls write no block.
      if (!this.#fingerprints.has(fingerprint(oldest))) {
        const ids = [...this.#calls.keys()].slice(0, blockIdsMax).map(fingerprint);
        const block = { at: call.at, isFirst: this.#blocks.length === 0 && !this.#hasEvictedBefore, ids };
        this.#addBlock(block);
        added.push(JSON.stringify(block));
      }
      this.#calls.delete(oldest);
    }
    return added;
  }

  readEntry(entry: string): void {
    const end = entry.indexOf("\n");
    const [id, at, via, callees] = JSON.parse(entry.slice(0, end));
    this.#calls.set(id, { outcome: entry.slice(end + 1), at, via, callees });
  }

  readBlock(entry: string): void {
    this.#addBlock(JSON.parse(entry));
  }

  #addBlock(block: Block): void {
    if (this.#blocks.length >= blocksKept)
      for (const id of this.#blocks.shift()!.ids) this.#fingerprints.delete(id);
    this.#blocks.push(block);
    for (const id of block.ids) this.#fingerprints.add(id);
  }
}
