// Idempotency keys. A key has one outcome until it expires, and is never dropped early.
import type { Key, ServiceLimits, ServiceOutcome } from "./messages.ts";

export interface Keys {
  /** In the order in which they were stored. Most have only a result, which saves an object. */
  readonly stored: Map<
    string,
    readonly [fingerprint: number, storedAt: number, result: unknown, failure?: ServiceOutcome]
  >;
  /** The log time of the next search for expired keys. */
  sweepAt: number;
}

/** Each search first walks over the holes that earlier deletions have left in the map, so it must be rare. */
const sweepMs = 1_000;

/** The latest timeout applies to all keys, so the oldest key always expires first. */
export function expireKeys(keys: Keys, time: number, [keyTimeoutMs]: ServiceLimits): void {
  if (time < keys.sweepAt || keys.stored.size === 0) return;
  keys.sweepAt = time + sweepMs;
  for (const [key, [, storedAt]] of keys.stored) {
    if (storedAt + keyTimeoutMs > time) return;
    keys.stored.delete(key);
  }
}

/** The outcome of a command whose key is in use or has no room. Undefined if the command may run. `held`: the prepared keys. */
export function outcomeOfKey(
  { stored }: Keys,
  held: readonly Key[],
  [key, fingerprint]: Key,
  [, keysMax]: ServiceLimits,
): ServiceOutcome | undefined {
  const found = stored.get(key);
  if (found)
    return found[0] === fingerprint ? (found[3] ?? { is: "applied", result: found[2] }) : { is: "reused" };
  const holder = held.find(([other]) => other === key);
  if (holder) return { is: holder[1] === fingerprint ? "held" : "reused" };
  return stored.size + held.length >= keysMax ? { is: "full" } : undefined;
}

export function storeKey(
  { stored }: Keys,
  [key, fingerprint]: Key,
  outcome: ServiceOutcome,
  time: number,
): void {
  stored.set(
    key,
    outcome.is === "applied" ? [fingerprint, time, outcome.result] : [fingerprint, time, undefined, outcome],
  );
}
