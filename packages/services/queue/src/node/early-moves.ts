import { MembersBehindError } from "@coterie/log-engine";
import type { Message } from "../core/message.ts";
import type { State } from "../core/state.ts";

/** Without `ids`, all waiting messages move. */
export interface Move {
  readonly queue: string;
  readonly to: string;
  readonly ids?: readonly number[];
}

/** Before version 11, a move ends all delays. Throws `MembersBehindError` if a message would then come before its time. */
export function checkMove({ isVersion11, queues, messages }: State, { queue, to, ids }: Move): void {
  const places = queues.get(queue)?.places;
  if (isVersion11 || places === undefined || queue === to || !queues.has(to)) return;
  const lists = ids
    ? [ids.flatMap((id) => messages.get(id) ?? [])]
    : [places.delayed, places.behind, places.parent].map((place) => place.keys());
  for (const list of lists)
    for (const message of list)
      if (message.queue === queue && isPlanned(message))
        throw new MembersBehindError(
          11,
          [],
          `Nothing was moved, because message ${message.id} of ${queue} would lose its delay. Raise the cluster version to 6 first, or call raiseFormat(host) if you use createQueues. To make the message due instead, reschedule it.`,
        );
}

function isPlanned({ session, death, availableAt }: Message): boolean {
  return session === 0 && death === null && availableAt !== 0;
}
