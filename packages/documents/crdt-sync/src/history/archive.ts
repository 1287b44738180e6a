import type { LeafSchema, MapSchema, RecordSchema, RegisterView } from "@coterie/crdt";
import { bytes, type Document, schema } from "@coterie/crdt";

/** What the archive knows about a version besides its state. */
export interface Description {
  readonly name?: string;
  readonly savedBy?: string;
  readonly timeMs: number;
  /** Orders versions with the same time. */
  readonly number: number;
  readonly users: readonly string[];
  /** Equal for states with the same operations. */
  readonly digest: string;
}

type Register<T> = LeafSchema<"lwwRegister", RegisterView<T>, T | undefined>;
export type ArchiveSchema = RecordSchema<
  MapSchema<{ readonly description: Register<Description>; readonly state: Register<Uint8Array> }>
>;

/** Versions by id. Each has the whole state, compressed, so that it depends neither on other versions nor on the document. */
export const archiveSchema: ArchiveSchema = schema.record(
  schema.map({ description: schema.lwwRegister<Description>(), state: schema.lwwRegister(bytes) }),
);

export interface Bounds {
  readonly versionsMax: number;
  readonly bytesMax: number;
}

export interface Entry extends Description {
  readonly id: string;
  readonly state: Uint8Array;
}

export const USERS_MAX = 100;
/** About what the keys and stamps of a version take in the archive. */
const ENTRY_BYTES = 160;

/** The saved versions of one document. */
export class Archive {
  readonly #document: Document<ArchiveSchema>;

  constructor(document: Document<ArchiveSchema>) {
    this.#document = document;
  }

  /** Oldest first. */
  entries(): Entry[] {
    const entries: Entry[] = [];
    for (const [id, { description, state }] of Object.entries(this.#document.value()))
      if (description !== undefined && state !== undefined) entries.push({ ...description, id, state });
    return entries.sort(byTime);
  }

  /** Adds a version, and removes automatic versions to make room. Returns false and changes nothing if that is not enough. */
  add(version: Omit<Entry, "number">, bounds: Bounds): boolean {
    const before = this.entries();
    const added = { ...version, number: 1 + before.reduce((max, { number }) => Math.max(max, number), 0) };
    const kept = thinned([...before, added].sort(byTime), added.id, bounds);
    if (kept === undefined) return false;
    this.#document.transact((root) => {
      const ids = new Set(kept.map(({ id }) => id));
      for (const id of root.keys()) if (!ids.has(id)) root.delete(id);
      const unchanged = new Set(before);
      for (const entry of kept) {
        const { id, state, ...description } = entry;
        if (!unchanged.has(entry)) root.at(id).description.set(description);
        if (id === added.id) root.at(id).state.set(state);
      }
    });
    return true;
  }

  remove(id: string): void {
    this.#document.root.delete(id);
  }
}

const byTime = (a: Entry, b: Entry): number =>
  a.timeMs - b.timeMs || a.number - b.number || (a.id < b.id ? -1 : 1);

function sizeOf({ state, ...description }: Entry): number {
  return ENTRY_BYTES + state.length + Buffer.byteLength(JSON.stringify(description));
}

/** Removes automatic versions until the rest is within the bounds. The next version inherits the users of a removed one. */
function thinned(entries: Entry[], addedId: string, { versionsMax, bytesMax }: Bounds): Entry[] | undefined {
  const size = (): number => entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
  while (entries.length > versionsMax || size() > bytesMax) {
    const at = leastMissed(entries, addedId);
    if (at === undefined) return undefined;
    const [removed, next] = [entries.splice(at, 1)[0]!, entries[at]];
    if (next === undefined || removed.users.every((user) => next.users.includes(user))) continue;
    entries[at] = { ...next, users: [...new Set([...next.users, ...removed.users])].slice(0, USERS_MAX) };
  }
  return entries;
}

/**
 * The automatic version whose removal leaves the smallest gap for its age. So recent versions are close together, old ones are
 * far apart, and the last version before a pause stays. The oldest and the newest version go last.
 */
function leastMissed(entries: readonly Entry[], addedId: string): number | undefined {
  const newestMs = entries.at(-1)!.timeMs;
  let found: number | undefined;
  let least = Number.POSITIVE_INFINITY;
  for (const [at, { id, name, timeMs }] of entries.entries()) {
    if (name !== undefined || id === addedId) continue;
    const [before, after] = [entries[at - 1], entries[at + 1]];
    const loss =
      before && after ? (after.timeMs - before.timeMs) / (newestMs - timeMs + 1) : Number.MAX_VALUE;
    if (loss < least) [found, least] = [at, loss];
  }
  return found;
}
