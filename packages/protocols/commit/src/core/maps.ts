import { deleteOldest } from "@coterie/node-kit";

/** Returns the value of a key, and creates it if necessary. */
export function getOrCreate<Key, Value extends object>(
  map: Map<Key, Value>,
  key: Key,
  create: () => Value,
): Value {
  const known = map.get(key);
  if (known !== undefined) return known;
  const created = create();
  map.set(key, created);
  return created;
}

/** Sets a value, and discards the oldest entry if there are more than `max`. */
export function setLimited<Key, Value>(map: Map<Key, Value>, key: Key, value: Value, max: number): void {
  map.set(key, value);
  if (map.size > max) deleteOldest(map);
}
