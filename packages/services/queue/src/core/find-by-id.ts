// Finds and cancels messages by the ids of their puts. At most one message of a queue holds an id, as its `putId`. Since version 10,
// a message that gives its id up keeps it as its `formerId`, and the history's index lists it.
import type { Result } from "./commands.ts";
import { type FoundLife, findLife } from "./history/lookup.ts";
import { terms } from "./history/postings.ts";
import { limits } from "./limits.ts";
import { cancelledReason, givingUpId, type Message } from "./message.ts";
import type { Queue } from "./queue.ts";
import type { State } from "./state.ts";

/** Cancels the unfinished messages with the id of a put. */
export interface CancelId {
  readonly type: "cancel-id";
  readonly version: 10;
  readonly queue: string;
  readonly customId: string;
  /** Whether held messages are cancelled too. */
  readonly held: boolean;
}

/** The highest numbers with this term. */
function listed({ history }: State, term: string): Iterable<number> {
  return history.archive.postings.highest(term, limits.stepMax);
}

function* unfinished(state: State, queue: Queue, id: string): Iterable<number> {
  const holder = queue.holderOf(id);
  if (holder !== undefined) yield holder;
  yield* listed(state, terms.unfinishedId(queue.name, id));
}

/** The unfinished message with this id, or else the one that was put last. */
export function findById(state: State, name: string, id: string): FoundLife | null {
  const queue = state.queues.get(name);
  if (queue === undefined) return null;
  // A message that has ended before version 10 is only remembered.
  const remembered = [queue.numberOf(id) ?? 0];
  for (const numbers of [unfinished(state, queue, id), listed(state, terms.endedId(name, id)), remembered])
    for (const number of numbers) {
      const life = findLife(state, number);
      if (life?.queue === name) return { ...life, customId: id };
    }
  return null;
}

/** Returns the numbers of the cancelled messages. */
export function cancelById(state: State, { queue: name, customId, held }: CancelId): Result {
  const queue = state.queues.get(name);
  if (queue === undefined) return { refused: "no-queue", queue: name };
  if (queue.settings.forwards !== undefined) return { refused: "elsewhere", queue: name };
  const values = [...unfinished(state, queue, customId)].filter(
    (number) => held || state.messages.get(number)!.session === 0,
  );
  for (const number of values) cancelMessage(state, state.messages.get(number)!);
  return { values };
}

/** A held message stays until its delivery ends. It gives up its id at once, so that it swallows no later put. */
export function cancelMessage(state: State, message: Message): void {
  if (message.session === 0) state.delete(message, cancelledReason);
  else if (!message.isCancelled) {
    state.change(message, { ...message, isCancelled: true, ...givingUpId(state, message) });
    state.cancelled.push(message);
  }
}
