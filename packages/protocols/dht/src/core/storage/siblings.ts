import { type Dot, type Entry, type Sibling, Siblings } from "../../gen/dht.ts";
import { type Content, type Merge, stampOf } from "./entry.ts";
import { FailedWrites } from "./failed-writes.ts";

// Dotted version vectors: Preguiça and others, "Dotted Version Vectors" (2010).

type Seen = ReadonlyMap<string, number>;

/** A vector keeps at most this many writers whose values have all been replaced. The least recent are dropped first. */
const seenMax = 256;

/** Upper bound of the size of an entry's context, which contains the names of `seenMax` writers. */
export const contextBytesMax: number = 2 ** 16;

const isSame = (one: Dot, other: Dot): boolean => one.writer === other.writer && one.number === other.number;

const isLeft = ({ values }: Siblings, dot: Dot): boolean => values.some((value) => isSame(value, dot));

export function seenIn({ seen }: Pick<Siblings, "seen">): Seen {
  return new Map(seen.map(({ writer, number }) => [writer, number]));
}

const byWriter = (one: Dot, other: Dot): number =>
  one.writer < other.writer ? -1 : one.writer > other.writer ? 1 : 0;

/** Merges two sets of siblings: drops the values that one side has seen and replaced. Commutative and idempotent. */
export function join(one: Siblings, other: Siblings): Siblings {
  const [seenByOne, seenByOther] = [seenIn(one), seenIn(other)];
  const isNews = ({ writer, number }: Dot, seen: Seen): boolean => number > (seen.get(writer) ?? 0);
  const values: readonly Sibling[] = [
    ...one.values.filter((value) => isLeft(other, value) || isNews(value, seenByOther)),
    ...other.values.filter((value) => !isLeft(one, value) && isNews(value, seenByOne)),
  ];
  const seen = new Map(seenByOne);
  for (const [writer, number] of seenByOther) seen.set(writer, Math.max(number, seen.get(writer) ?? 0));
  return {
    seen: [...seen].map(([writer, number]) => ({ writer, number })).sort(byWriter),
    values: values.toSorted((a, b) => a.number - b.number || byWriter(a, b)),
  };
}

/** Merges two entries. Each sibling keeps the date of its write, or the later one if that write was repeated. */
export const mergeSiblings: Merge = (later, earlier) => {
  const [one, other] = [datedSiblingsIn(later), datedSiblingsIn(earlier)];
  const { seen, values } = join(one, other);
  const dated = values.map((value) => {
    const wallMs = Math.max(value.wallMs!, other.values.find((twin) => isSame(twin, value))?.wallMs ?? 0);
    return { ...value, wallMs: wallMs === stampOf(later).wallMs ? undefined : wallMs };
  });
  return contentOf({ seen, values: dated });
};

export function datedSiblingsIn(entry: Entry): Siblings {
  const siblings = siblingsIn(entry);
  for (const value of siblings.values) value.wallMs ??= stampOf(entry).wallMs;
  return siblings;
}

/** The context that a writer must pass to replace all these values. */
export function contextOf({ seen, values }: Siblings): Pick<Siblings, "seen"> {
  const left = (dot: Dot): number => (values.some(({ writer }) => writer === dot.writer) ? 1 : 0);
  const latestFirst = seen.toSorted((one, other) => left(other) - left(one) || other.number - one.number);
  return { seen: latestFirst.slice(0, Math.max(seenMax, values.length)).sort(byWriter) };
}

/** Siblings after a write. The value replaces all values that its writer has seen. If it is undefined, they are deleted. */
export function replacing(
  { seen }: Pick<Siblings, "seen">,
  dot: Dot,
  value: Uint8Array | undefined,
): Siblings {
  return {
    seen: [...seen.filter(({ writer }) => writer !== dot.writer), dot].sort(byWriter),
    values: value ? [{ ...dot, value }] : [],
  };
}

export function contentOf(siblings: Siblings): Content {
  return { value: Siblings.encode(siblings).finish(), deleted: siblings.values.length === 0 };
}

/** Decodes the siblings of an entry. Throws if the bytes are invalid. */
export function siblingsIn(content: Content | undefined): Siblings {
  return content && content.value.length > 0 ? Siblings.decode(content.value) : { seen: [], values: [] };
}

/** This node's writes of one key that are in progress. */
interface Writes {
  count: number;
  /** The last number used with each writer id. Reads may not have returned it yet. */
  readonly last: Map<string, number>;
}

/** Number of recent dots that a node remembers at least. It remembers at most twice as many. */
const recentMax = 8_192;

/** The circumstances of a write, which decide whether its read shows all earlier uses of a writer id. */
interface Circumstances {
  /** The write must keep the values that its caller has not seen. */
  readonly keepsUnseen?: boolean;
  /** One node is a quorum, so an earlier write may be on another node only. */
  readonly hasOneHolder?: boolean;
  /** The read lacks the key's history, because its loss was accepted. */
  readonly isPartial?: boolean;
  /** The read has returned a value that the caller has not seen. */
  readonly hasConflict?: boolean;
}

/** What a node knows of one of its writer ids, for one write. */
interface Uses {
  /** The id's last known number, and the last one that the write has seen. 0 if there is none. */
  readonly latest: number;
  readonly seen: number;
  /** Whether the node would remember a later write with the id that has failed. A restart erases that memory. */
  readonly isTracked: boolean;
  /** Whether such a write has replaced values that this write must keep. */
  readonly isBlocked: boolean;
}

/** Whether the write with this number may use a writer id. It then replaces all earlier writes with the id. */
export function mayUse(uses: Uses, number: number, hasConflict = false): boolean {
  // An id with a higher number was used before the clock was set back. A failed write may have used a still higher one.
  if (uses.latest > uses.seen || uses.seen >= number || uses.isBlocked) return false;
  // A forgotten write may have replaced the unseen value. Replacing that write would lose both.
  return uses.isTracked || !hasConflict;
}

/**
 * Assigns a dot to each write of this node. In a version vector, a number includes all earlier numbers of its writer id. So
 * each write must have seen the previous write with its id. A concurrent write has not seen the previous write, so it gets
 * another id.
 */
export class Dots {
  readonly failed: FailedWrites = new FailedWrites();
  readonly #node: string;
  readonly #start: string;
  readonly #writes: Map<string, Writes> = new Map();
  /** The last number by writer id and key, in two generations. */
  #recent: Map<string, number> = new Map();
  #older: Map<string, number> = new Map();
  #last = 0;
  /** All failed writes from this number on are remembered. New ids contain it, because an emptied node repeats its epochs. */
  #since = 0;
  #resumed: number | undefined;

  /** `epoch` counts the restarts of the node, and `opening` the earlier openings of the table in this epoch. */
  constructor(node: string, epoch: number, opening = 0) {
    this.#node = node;
    this.#start = opening > 0 ? `${epoch}-${opening}` : `${epoch}`;
  }

  /** The number since which no id has had a failed write. Undefined if one has failed or is open, or there is none. */
  get cleanSince(): number | undefined {
    const isClean = this.#writes.size === 0 && this.failed.isEmpty;
    return (isClean && (this.#resumed ?? this.#since)) || undefined;
  }

  /** Goes on with the ids that began at the last start's `cleanSince` or later, so that restarts do not lengthen the vectors. */
  resume(cleanSince: number): void {
    this.#resumed = cleanSince;
  }

  /** Only keys whose entry shows such an id use it again, because the memory of acknowledged writes has ended. */
  #isResumed(name: string): boolean {
    if (this.#resumed === undefined || this.failed.forgotten > 0) return false;
    return Number.parseInt(name.split(".").at(-2) ?? "", 36) >= this.#resumed;
  }

  /** Call before a write reads the current entry. */
  begin(key: string): void {
    const writes = this.#writes.get(key) ?? { count: 0, last: new Map() };
    writes.count++;
    this.#writes.set(key, writes);
  }

  /** The dot for a write that has seen `seen`. Reuses a writer id of an earlier epoch if possible, to keep vectors short. */
  next(key: string, there: Seen, seen: Seen, wallMs: number, about: Circumstances = {}): Dot {
    const { last } = this.#writes.get(key)!;
    if (about.isPartial && about.keepsUnseen) return this.#nextFromMemory(key, there, seen, wallMs);
    // Numbers follow the wall clock, so that values sort by date.
    this.#last = Math.max(this.#last + 1, Math.floor(wallMs));
    if (this.#since <= this.failed.forgotten) this.#since = this.#last;
    const prefix = `${this.#node}#${this.#start}.${this.#since.toString(36)}.`;
    const isUsable = (name: string): boolean => {
      const recalled = about.keepsUnseen ? this.#recall(key, name) : 0;
      const uses = {
        latest: Math.max(there.get(name) ?? 0, last.get(name) ?? 0, recalled),
        seen: seen.get(name) ?? 0,
        isTracked: name.startsWith(prefix) || recalled >= this.#since || this.#isResumed(name),
        isBlocked: about.keepsUnseen === true && this.failed.blocks(key, name, seen),
      };
      return mayUse(uses, this.#last, about.hasConflict);
    };
    let writer = [...there.keys()].find((name) => name.startsWith(`${this.#node}#`) && isUsable(name));
    for (let i = 0; writer === undefined; i++) if (isUsable(prefix + i)) writer = prefix + i;
    last.set(writer, this.#last);
    if (about.hasOneHolder) this.remember(key, { writer, number: this.#last });
    return { writer, number: this.#last };
  }

  /** Uses a fresh writer id, or one whose last use this node or the new holder knows. These ids have no `#`, so other writes avoid them. */
  #nextFromMemory(key: string, there: Seen, seen: Seen, wallMs: number): Dot {
    const prefix = `${this.#node}~${this.#start}.`;
    const free = [...seen].find(
      ([name, number]) => name.startsWith(prefix) && (this.#recall(key, name) || there.get(name)) === number,
    );
    this.#last = Math.max(this.#last + 1, Math.floor(wallMs));
    const writer = free?.[0] ?? prefix + this.#last.toString(36);
    this.remember(key, { writer, number: this.#last });
    return { writer, number: this.#last };
  }

  #recall(key: string, writer: string): number {
    const id = `${writer} ${key}`;
    return this.#recent.get(id) ?? this.#older.get(id) ?? 0;
  }

  /** Call when a write is acknowledged. After a change of members, a read may still miss it. */
  remember(key: string, { writer, number }: Dot): void {
    if (this.#recent.size >= recentMax) [this.#older, this.#recent] = [this.#recent, new Map()];
    this.#recent.set(`${writer} ${key}`, Math.max(number, this.#recall(key, writer)));
  }

  end(key: string): void {
    const writes = this.#writes.get(key)!;
    if (--writes.count === 0) this.#writes.delete(key);
  }
}
