import { sharesKeys } from "../../core/keys/key-limits.ts";
import { firstOfKey } from "../../core/keys/key-order.ts";
import { edgeOfKey, type Message, placeOf } from "../../core/message.ts";
import type { Queue } from "../../core/queue.ts";
import type { State } from "../../core/state.ts";

/** How many entries of the index may be read for each key of the sample, on average. */
const entriesPerKey = 20;

/** For each entry of the key, the id of a message that is behind the first; otherwise 0. Reads messages only if it must. */
function* idsBehind(queue: Queue, key: string): Iterable<number> {
  const { behind } = queue.places;
  if (queue.prioritizedKeys.has(key)) {
    for (const message of behind.keys(edgeOfKey(key, "start"))) {
      if (message.key !== key) return;
      yield message.id;
    }
    return;
  }
  for (const entry of queue.keyed.keys({ key, id: queue.keys.get(key)! })) {
    if (entry.key !== key) return;
    const isBehind = behind.has({ ...entry, keyPriority: 0 } as Message);
    yield isBehind ? entry.id : 0;
  }
}

/** How many messages of this key could start now, besides the first. */
function roomOf(state: State, queue: Queue, key: string, now: number): number {
  const { settings, keyLimits, places } = queue;
  const { keyConcurrencyMax = 1, keyRateMax = Number.POSITIVE_INFINITY } = settings;
  if (keyLimits.opensAt(key, settings) > now) return 0;
  // Reading a message is the most expensive step.
  const first = places.delayed.size + places.parent.size > 0 ? firstOfKey(state, queue, key) : undefined;
  if (first !== undefined && ["delayed", "parent"].includes(placeOf(first))) return 0;
  return Math.max(0, Math.min(keyRateMax, keyConcurrencyMax - keyLimits.heldOf(key)) - 1);
}

/**
 * The messages that wait only for a consumer, although they are behind the first of their key. Looks at up to `keysMax` keys, and
 * assumes that the other keys are like them. `firstId` is the lowest id that was found.
 */
export function keyBacklogOf(
  state: State,
  queue: Queue,
  now: number,
  keysMax: number,
): { readonly count: number; readonly firstId: number } | undefined {
  const { behind } = queue.places;
  if (behind.size === 0 || !sharesKeys(queue.settings)) return undefined;
  let [keys, sum, entriesLeft, firstId] = [0, 0, keysMax * entriesPerKey, Number.POSITIVE_INFINITY];
  for (const key of queue.keys.keys()) {
    const room = roomOf(state, queue, key, now);
    let count = 0;
    for (const id of idsBehind(queue, key)) {
      if (count === room) break;
      if (id !== 0) [count, firstId] = [count + 1, Math.min(firstId, id)];
      if (--entriesLeft === 0) count = room;
    }
    sum += count;
    if (++keys === keysMax || entriesLeft === 0) break;
  }
  if (sum === 0) return undefined;
  return { count: Math.min(behind.size, Math.round((sum * queue.keys.size) / keys)), firstId };
}
