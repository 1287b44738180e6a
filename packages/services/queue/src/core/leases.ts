import type { CommandOf } from "./commands.ts";
import { endJudging, offerAsJudge, removeConsumer } from "./dispatch.ts";
import { limits } from "./limits.ts";
import { attemptsMaxOf, type Message, storedLostReason } from "./message.ts";
import type { Session } from "./sessions.ts";
import type { State } from "./state.ts";

export function renew(state: State, session: Session): void {
  // Log time has whole milliseconds. The extra millisecond ensures that the lease is not shorter than the client assumes.
  session.expiresAt = state.time + session.leaseMs + 1;
  state.nextExpiry = Math.min(state.nextExpiry, session.expiresAt);
  offerAsJudge(state, session);
}

/** Opens a session. Ends sessions of earlier processes of the same client, without waiting for their leases. */
export function openSession(
  state: State,
  id: number,
  { client, epoch, leaseMs }: CommandOf<"open">,
): Session | undefined {
  for (const session of state.sessionsOf(client))
    if (session.epoch < epoch) closeSession(state, session, true);
  if (state.sessions.size >= limits.sessionsMax) return undefined;
  const held = new Set<number>();
  const session = { id, client, epoch, leaseMs, expiresAt: 0, consumers: new Map(), held, judges: null };
  state.addSession(session);
  renew(state, session);
  return session;
}

/** Ends a session and requeues its messages. If the session was lost, one of these messages may be the cause. */
export function closeSession(state: State, session: Session, isLost: boolean): void {
  for (const consumer of [...session.consumers.values()]) removeConsumer(state, session, consumer);
  const isToBlame = session.held.size === 1;
  const isCrowd = session.held.size > limits.suspectsMax;
  for (const id of session.held) {
    const message = state.messages.get(id)!;
    if (isLost) suspect(state, state.history.endAttempt(message, "lost"), isToBlame, isCrowd);
    else state.requeue(message);
  }
  session.held.clear();
  if (session.judges !== null) endJudging(state, session);
  state.deleteSession(session);
}

/** Requeues a message whose session was lost. The message is to blame if the session held no other message. */
function suspect(state: State, message: Message, isToBlame: boolean, isCrowd: boolean): void {
  const failures = message.failures + (isToBlame ? 1 : 0);
  const { settings, places } = state.queues.get(message.queue)!;
  state.lost++;
  state.observer?.onAttemptEnded(message, "lost");
  if (failures >= attemptsMaxOf(message, settings)) return state.bury(message, storedLostReason);
  // Most processes die for other reasons, and each suspect occupies a whole session. So many suspects cost more than another crash.
  const areMany = isCrowd || places.suspect.size >= limits.suspectsMax;
  if (state.hasManyJudges && areMany && !isToBlame && !message.wasLost)
    return state.requeue(message, { wasLost: true });
  const blame = isToBlame && { lost: message.lost + 1, reason: storedLostReason, error: "" };
  state.requeue(message, { failures, isSuspect: true, ...blame });
}

/** Ends the sessions whose leases have expired. Skips the search if no lease can have expired yet. */
export function endSessions(state: State): void {
  if (state.time < state.nextExpiry) return;
  for (const session of [...state.sessions.values()])
    if (session.expiresAt <= state.time) closeSession(state, session, true);
  state.nextExpiry = Number.POSITIVE_INFINITY;
  for (const { expiresAt } of state.sessions.values())
    state.nextExpiry = Math.min(state.nextExpiry, expiresAt);
}
