// Since version 10, a message can take the first place of its key from one that has not started. The key keeps its turn among the
// other keys, whichever message is first.
import type { Sorted } from "../collections.ts";
import { keyOrder, type Message, type Turn } from "../message.ts";
import type { Queue } from "../queue.ts";
import { hasKeyLimits } from "./key-limits.ts";

/** The parts of the state that the order within a key uses. */
export interface KeyedState {
  readonly messages: Sorted<number, Message>;
  change(before: Message | undefined, after: Message): void;
}

/** The message that has the turn of this key. */
export function firstOfKey(state: KeyedState, queue: Queue, key: string): Message | undefined {
  const id = queue.keys.get(key);
  return id === undefined ? undefined : state.messages.get(id);
}

/** Whether no consumer has got the message's current body. */
export function isUnstarted({ session, attempt, replacement }: Message): boolean {
  return session === 0 && (attempt === 0 || replacement !== null);
}

/** Stores a message that takes its place among the others. */
export function joinLine(
  state: KeyedState,
  queue: Queue,
  before: Message | undefined,
  message: Message,
): void {
  const { key, keyPriority } = message;
  if (message.replacement === null) state.change(before, message);
  else {
    const { turn, ...replacement } = message.replacement;
    state.change(before, { ...message, ...turn, replacement });
    if (turn && message.isBehind) giveTurn(state, queue, key, turn);
  }
  if (key === "") return;
  if (
    keyPriority !== 0 ||
    message.replacement !== null ||
    (queue.prioritizedKeys.size > 0 && queue.prioritizedKeys.has(key))
  )
    reorderKey(state, queue, key);
}

/** Lets the second message of a key go first if it has a higher priority, or returns to its place after a replacement. */
function reorderKey(state: KeyedState, queue: Queue, key: string): void {
  const first = firstOfKey(state, queue, key);
  if (first === undefined || !isUnstarted(first)) return;
  const next = queue.nextOf(key);
  if (next === undefined || next.replacement?.isBlocked || keyOrder.compare(first, next) < 0) return;
  if (next.keyPriority === first.keyPriority && (next.replacement === null || next.availableAt !== 0)) return;
  state.change(first, { ...first, isBehind: true });
  giveTurn(state, queue, key, first);
}

/** Moves a key forward to a turn that it has had before. */
export function giveTurn(state: KeyedState, queue: Queue, key: string, { keyTurn, agesFrom }: Turn): void {
  const first = hasKeyLimits(queue.settings) ? firstOfKey(state, queue, key) : undefined;
  if (first?.session !== 0 || (first.keyTurn <= keyTurn && first.agesFrom <= agesFrom)) return;
  const turn = { keyTurn: Math.min(first.keyTurn, keyTurn), agesFrom: Math.min(first.agesFrom, agesFrom) };
  state.change(first, { ...first, ...turn });
}
