// Puts with `replace`, since version 10. A waiting message is replaced in its place. All other messages with the id are superseded,
// and are never delivered again. While a consumer still holds one of them, the new message is blocked.
import type { Collections } from "../collections.ts";
import type { Put } from "../commands.ts";
import { homeOf, isDeadLetter } from "../history/life.ts";
import { terms } from "../history/postings.ts";
import type { Recorder } from "../history/recorder.ts";
import { hasKeyLimits } from "../keys/key-limits.ts";
import { giveTurn, isUnstarted, type KeyedState } from "../keys/key-order.ts";
import {
  holdsKey,
  isSkippable,
  type Message,
  type Replacement,
  supersededDeath,
  supersededReason,
  type Turn,
} from "../message.ts";
import type { Queue } from "../queue.ts";

/** The parts of the state that replacements use. */
interface ReplacingState extends KeyedState {
  readonly time: number;
  readonly queues: ReadonlyMap<string, Queue>;
  readonly collections: Collections;
  readonly history: Recorder;
  readonly superseded: Message[];
  after(delayMs: number): Pick<Message, "availableAt" | "shiftedAt" | "dueWall">;
  add(before: Message | undefined, message: Omit<Message, "isBehind">): void;
  update(before: Message, changes: Partial<Message>): void;
  delete(message: Message, reason: string): void;
}

/** Supersedes the messages with this id, except for one whose place the put can take. Returns that one. */
export function supersede(state: ReplacingState, queue: Queue, id: string): Message | undefined {
  const known = queue.numberOf(id) ?? 0;
  const numbers = new Set([
    ...state.history.archive.postings.highest(terms.unfinishedId(queue.name, id)),
    ...state.history.archive.postings.highest(terms.retriableId(queue.name, id)),
  ]);
  // The known message comes last, because deleting another one may change its record.
  numbers.delete(known);
  for (const number of [...numbers, known]) {
    const message = state.messages.get(number);
    if (message === undefined || homeOf(message) !== queue.name) continue;
    if (isDeadLetter(message))
      state.change(message, { ...message, death: { ...message.death!, ...supersededDeath } });
    else if (message.session !== 0) supersedeHeld(state, message, id);
    else if (number === known && message.children === null && message.parent === 0) return message;
    else state.delete(message, supersededReason);
    state.collections.makeRoom();
  }
  return undefined;
}

function supersedeHeld(state: ReplacingState, held: Message, formerId: string): void {
  if (held.isSuperseded) return;
  const superseded = { ...held, putId: "", formerId, isSuperseded: true };
  state.change(held, superseded);
  if (isSkippable(superseded)) state.superseded.push(superseded);
}

function holdsSuperseded(state: ReplacingState, queue: string, id: string): boolean {
  return [...state.history.archive.postings.highest(terms.unfinishedId(queue, id))].some(
    (number) => state.messages.get(number)!.isSuperseded,
  );
}

/** Adds the message of a put with `replace`. `replaced` is the result of `supersede`. */
export function addReplacement(
  state: ReplacingState,
  queue: Queue,
  { id, delayMs = 0, delayMsMax = Number.POSITIVE_INFINITY }: Put,
  replaced: Message | undefined,
  message: Omit<Message, "isBehind">,
): void {
  // Log time leaves out downtime. Shifted time could jump by a downtime that has ended before the first put.
  const now = state.time;
  const { since = now, mustStart } = replaced?.replacement ?? {};
  const delay = state.after(Math.min(delayMs, since + delayMsMax - now));
  const turn = replaced && turnOf(state, queue, replaced);
  // A turn belongs to its key. So the message takes it along only if no other message of the key can use it.
  const isKeysTurn =
    turn && hasKeyLimits(queue.settings) && holdsKey(replaced) && queue.nextOf(replaced.key) !== undefined;
  const replacement: Replacement = {
    since,
    ...(mustStart && { mustStart }),
    ...(holdsSuperseded(state, queue.name, id!) && { isBlocked: true }),
    ...(turn && !isKeysTurn && replaced.key === message.key && { turn }),
  };
  state.add(replaced, { ...message, ...delay, replacement });
  if (isKeysTurn) giveTurn(state, queue, replaced.key, turn);
}

/** The turn that a message has earned by waiting, and has not used. */
function turnOf(state: ReplacingState, queue: Queue, message: Message): Turn | undefined {
  const { key, keyTurn, agesFrom, replacement } = message;
  if (replacement?.turn) return replacement.turn;
  const isInLine = key === "" || !hasKeyLimits(queue.settings) || holdsKey(message);
  return isInLine && isUnstarted(message) && agesFrom <= state.time ? { keyTurn, agesFrom } : undefined;
}

function blockedBy(state: ReplacingState, { queue, formerId }: Message): Message | undefined {
  const successor = state.messages.get(state.queues.get(queue)!.holderOf(formerId) ?? 0);
  return successor?.replacement?.isBlocked ? successor : undefined;
}

/** Deletes a superseded message in place of requeuing it. With `isReleased`, its consumer may have skipped it. */
export function dropSuperseded(state: ReplacingState, held: Message, isReleased: boolean): void {
  const successor = isReleased ? blockedBy(state, held) : undefined;
  if (successor)
    state.change(successor, { ...successor, replacement: { ...successor.replacement!, mustStart: true } });
  state.delete(held, supersededReason);
}

/** Must be called after the delivery of a superseded message has ended. */
export function unblockSuccessor(state: ReplacingState, superseded: Message): void {
  const successor = blockedBy(state, superseded);
  if (successor === undefined || holdsSuperseded(state, superseded.queue, superseded.formerId)) return;
  const { isBlocked: _, ...replacement } = successor.replacement!;
  state.update(successor, { replacement });
}
