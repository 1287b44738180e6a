// V8 leaves a hole for each deleted entry of a Map or Set until it next compacts the table, and a new iterator walks over the holes.
// So in a large collection that loses its oldest entries, each `keys().next()` takes time in proportion to the size. An iterator
// that is kept does not.

type Keyed<Key> = Pick<Set<Key>, "size" | "has" | "delete"> & { keys(): Iterator<Key> };

/** All entries before its position have been deleted, except for `first`. */
interface Cursor<Key> {
  readonly keys: Iterator<Key>;
  first?: IteratorResult<Key> | undefined;
}

/** Up to this size, a new iterator is quicker. */
const smallMax = 256;

/** The cursors are weak, because an iterator that rests keeps all later tables of its collection alive. */
const cursors: WeakMap<object, WeakRef<Cursor<unknown>>> = new WeakMap();

function cursorOf<Key>(collection: Keyed<Key>): Cursor<Key> {
  let cursor = cursors.get(collection)?.deref() as Cursor<Key> | undefined;
  if (cursor === undefined) {
    cursor = { keys: collection.keys() };
    cursors.set(collection, new WeakRef(cursor));
  }
  return cursor;
}

/**
 * Returns the first key of a Map or Set. Once that key is deleted, it must not be added again before the next call.
 */
export function oldestKey<Key>(collection: Keyed<Key>): Key | undefined {
  if (collection.size <= smallMax) {
    cursors.delete(collection);
    return collection.keys().next().value;
  }
  const cursor = cursorOf(collection);
  if (cursor.first === undefined || !collection.has(cursor.first.value)) cursor.first = cursor.keys.next();
  return cursor.first.value;
}

/**
 * Deletes the first entry of a Map or Set, and returns its key. Do not use it for a collection that `oldestKey` reads.
 */
export function deleteOldest<Key>(collection: Keyed<Key>): Key | undefined {
  const { value } = (collection.size <= smallMax ? collection.keys() : cursorOf(collection).keys).next();
  collection.delete(value);
  return value;
}
