import { idsOf, isThere, keysOf } from "../contents/reading.ts";
import { DocumentReplica } from "../document-replica.ts";
import type { Entry } from "../entries/entry.ts";
import { copied, type PackedKey, presentPacked } from "../entries/packed-keys.ts";
import type { AnyChange } from "../schema/schema.ts";

/** The changed fields or keys below an entry; true if anything may have changed. */
type Changed = true | Map<string | 0, Changed>;

/** After more changes than this without a read, the next read compares everything. */
const CHANGES_MAX = 16_384;

/** The plain value of an entry, and the snapshots of its fields, keys or items in order. */
interface Snapshot {
  value?: unknown;
  below?: Map<string, Snapshot>;
  /** The packed key that gave the value. The snapshots below it are made when it changes. */
  packed?: PackedKey | undefined;
}

/**
 * Returns a function like `document.value()` that converts only the parts that have changed since its last call, and copies only
 * the objects above them. `reuse` chooses a part's value, given the earlier one.
 */
export function trackValue(
  document: object,
  reuse: (before: unknown, next: unknown) => unknown,
): () => unknown {
  const { contents, events } = DocumentReplica.stateOf(document as DocumentReplica);
  const top: Snapshot = {};
  let pending: Changed | undefined = true;
  let count = 0;
  events.listen((event) => {
    // Only the event of a load lists its changes on demand, which would unpack all keys.
    if (Object.getOwnPropertyDescriptor(event, "changes")!.get) pending = true;
    if (pending === true) return;
    const { changes } = event;
    count += changes.length;
    if (count > CHANGES_MAX) pending = true;
    else
      for (const { path, key } of changes as readonly (AnyChange & { key?: string })[])
        pending = withPath(pending, key === undefined ? path : [...path, key]);
  });

  /** Returns whether the snapshot has a new value. */
  function refresh(snapshot: Snapshot, entry: Entry, changed: Changed): boolean {
    const { shape } = entry;
    const { value } = snapshot;
    if (shape.isPart) {
      snapshot.value = reuse(value, contents.value(entry));
      return !Object.is(value, snapshot.value);
    }
    const before = snapshot.below ?? (value === undefined ? undefined : snapshotsIn(value as object, entry));
    const inside = (name: string): Entry => entry.field(shape.numberOf(name)!);
    const items = shape.isList ? inside("items") : shape.values && entry;
    const stale = shape.isList && changed !== true ? (changed.get("items") ?? new Map()) : changed;
    const names = namesIfChanged(entry, changed, before);
    const below = names ? new Map(names.map((name) => [name, before?.get(name) ?? {}])) : before!;
    const order = before?.keys();
    let isNew = below.size !== before?.size || names?.some((name) => name !== order!.next().value) === true;
    for (const name of names ?? (stale === true ? below : stale).keys()) {
      const child = below.get(name);
      const what = stale === true || !before?.has(name) || stale.get(name);
      if (!child || !what) continue;
      const packed = items && presentPacked(items, name);
      if (packed && !before?.has(name)) Object.assign(child, { packed, value: copied(packed.plain) });
      if (packed && child.packed === packed) continue;
      child.packed = undefined;
      if (refresh(child, items?.under(name) ?? inside(name), what)) isNew = true;
    }
    snapshot.below = below;
    if (isNew)
      snapshot.value = shape.isList ? Array.from(below.values(), (one) => one.value) : objectOf(below);
    return isNew;
  }

  return () => {
    if (pending) refresh(top, contents.top, pending);
    [pending, count] = [undefined, 0];
    return top.value;
  };
}

/** The snapshots below a value from a packed key. Its lists of nested values are empty. */
function snapshotsIn(value: object, { shape }: Entry): Map<string, Snapshot> {
  const names = shape.values === undefined ? Object.keys(value) : Object.keys(value).sort();
  return new Map(names.map((name) => [name, { value: value[name as never] }]));
}

function withPath(changed: Changed = new Map(), [name, ...rest]: readonly (string | 0)[]): Changed {
  return changed === true || name === undefined || changed.set(name, withPath(changed.get(name), rest));
}

/** The fields, keys or item ids of an entry; undefined if they are still those of `before`. */
function namesIfChanged(
  entry: Entry,
  changed: Changed,
  before: Snapshot["below"],
): readonly string[] | undefined {
  const { shape } = entry;
  if (shape.isList) return changed === true || changed.has("order") ? idsOf(entry) : undefined;
  if (shape.values === undefined) return before ? undefined : shape.names;
  if (changed === true) return keysOf(entry);
  const flipped = new Set<string>();
  for (const key of changed.keys() as Iterable<string>)
    if (isThere(entry.under(key)) !== before!.has(key)) flipped.add(key);
  if (flipped.size === 0) return undefined;
  return [...[...before!.keys()].filter((key) => !flipped.delete(key)), ...flipped].sort();
}

function objectOf(below: ReadonlyMap<string, Snapshot>): object {
  // Without a prototype, `__proto__` is an ordinary key.
  const values: Record<string, unknown> = Object.create(null);
  for (const [name, { value }] of below) values[name] = value;
  return Object.setPrototypeOf(values, Object.prototype);
}
