import { MembersBehindError } from "@coterie/log-engine";
import { attemptsIn } from "../core/history/recorder.ts";
import type { Message } from "../core/message.ts";
import type { State } from "../core/state.ts";

/** Without `ids`, all waiting messages move. */
export interface Move {
  readonly queue: string;
  readonly to: string;
  readonly ids?: readonly number[];
}

/** Before version 11, a move ends all delays. Throws `MembersBehindError` if a message would then come before its time. */
export function checkMove(state: State, { queue, to, ids }: Move): void {
  const { isVersion11, queues, messages } = state;
  const places = queues.get(queue)?.places;
  if (isVersion11 || places === undefined || queue === to || !queues.has(to)) return;
  const lists = ids
    ? [ids.flatMap((id) => messages.get(id) ?? [])]
    : [places.delayed, places.behind, places.parent].map((place) => place.keys());
  for (const list of lists)
    for (const message of list)
      if (message.queue === queue && isPlanned(state, message))
        throw new MembersBehindError(
          11,
          [],
          `Nothing was moved, because message ${message.id} of ${queue} would lose its delay. Raise the cluster version to 6 first, or call raiseFormat(host) if you use createQueues. To make the message due instead, reschedule it.`,
        );
}

function isPlanned(state: State, message: Message): boolean {
  const { session, death, availableAt, key, dueWall } = message;
  if (session !== 0 || death !== null || availableAt === 0) return false;
  const { keyLimits, settings } = state.queues.get(message.queue)!;
  const waitsForRate = key !== "" && dueWall === 0 && availableAt === keyLimits.opensAt(key, settings);
  return !waitsForRate && !isBackingOff(state, message);
}

/** A message that has failed may have been postponed or rescheduled since. Its history or the length of its delay can show that. */
function isBackingOff({ queues, history, time }: State, message: Message): boolean {
  const { failures, availableAt, life, queue } = message;
  const { backoffMsMax } = queues.get(queue)!.settings;
  if (failures === 0 || availableAt - time > backoffMsMax) return false;
  return attemptsIn(history.archive.blobs.contentOf(life?.attempts)).at(-1)?.outcome !== "requeued";
}
