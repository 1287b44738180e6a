// Since version 11, an attempt that was lost with its session can still succeed, until its message is delivered again.
// Since version 12, a permanent failure ends that time too.
import type { Ending, Result } from "../commands.ts";
import { homeOf, isDeadLetter } from "../history/life.ts";
import { type Message, storedLostReason } from "../message.ts";
import { mayMove, moveMessage } from "../retries/moves.ts";
import type { State } from "../state.ts";
import { end } from "./deliveries.ts";

export interface AcknowledgeLate {
  readonly type: "acknowledge-late";
  readonly version: 11;
  readonly endings: readonly (Ending & { readonly queue: string })[];
}

/** Returns the positions of the acknowledgements that count. */
export function acknowledgeLate(state: State, { endings }: AcknowledgeLate): Result {
  const values: number[] = [];
  for (const [i, ending] of endings.entries()) {
    const { id, attempt, queue } = ending;
    const message = state.messages.get(id);
    if (message?.session !== 0 || message.attempt !== attempt) continue;
    if (!state.isVersion12 && hasDiedOfLoss(message, queue) && isHere(state, queue))
      moveMessage(state, message, queue);
    // A message that has replaced the lost one has its number and its attempt, but no losses.
    else if (message.queue !== queue || message.losses === null) continue;
    end(state, state.history.resumeAttempt(state.messages.get(id)!), ending);
    values.push(i);
    state.collections.makeRoom();
  }
  return { values };
}

/** An owner has been told of the failure, and decides by itself. */
function hasDiedOfLoss(message: Message, queue: string): boolean {
  const { death, attempt } = message;
  if (!isDeadLetter(message) || homeOf(message) !== queue || !mayMove(message, queue)) return false;
  return death!.reason === storedLostReason && death!.attempts === attempt && !death!.owner;
}

function isHere({ queues }: State, name: string): boolean {
  const queue = queues.get(name);
  return queue !== undefined && queue.settings.forwards === undefined;
}
