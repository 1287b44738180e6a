import type { CommandOf } from "../commands.ts";
import { endJudging, offerAsJudge, removeConsumer } from "../delivery/dispatch.ts";
import { earlierVerdictOn } from "../legacy/suspects-before-version-8.ts";
import { limits } from "../limits.ts";
import { attemptsMaxOf, type Message, storedLostReason } from "../message.ts";
import { endWatches, verdictOn } from "../retries/suspects.ts";
import type { Session } from "../session.ts";
import type { State } from "../state.ts";
import { onRenewed, onWithdrawn } from "./declarations.ts";

export function renew(state: State, session: Session): void {
  // Log time has whole milliseconds. The extra millisecond ensures that the lease is not shorter than the client assumes.
  session.expiresAt = state.time + session.leaseMs + 1;
  state.nextExpiry = Math.min(state.nextExpiry, session.expiresAt);
  endWatches(session);
  onRenewed(state, session);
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
  const session: Session = {
    id,
    client,
    epoch,
    leaseMs,
    expiresAt: 0,
    consumers: new Map(),
    held: new Set(),
    watched: new Map(),
    judges: null,
    ...(state.isVersion8 && { openedAt: state.time }),
  };
  state.addSession(session);
  renew(state, session);
  return session;
}

/** Ends a session and requeues its messages. If the session was lost, one of these messages may be the cause. */
export function closeSession(state: State, session: Session, isLost: boolean): void {
  for (const consumer of [...session.consumers.values()]) removeConsumer(state, session, consumer);
  for (const id of session.held) {
    const message = state.messages.get(id)!;
    if (isLost) lose(state, state.history.endAttempt(message, "lost"), session);
    else state.requeue(message);
  }
  session.held.clear();
  if (session.judges !== null) endJudging(state, session);
  state.deleteSession(session);
  for (const queue of session.declarations?.keys() ?? []) onWithdrawn(state, queue);
}

/** Requeues a message whose session was lost, unless it has failed too often. */
function lose(state: State, message: Message, session: Session): void {
  const queue = state.queues.get(message.queue)!;
  const { charged, ...marks } = state.isVersion8
    ? verdictOn(state, message, session, queue.settings)
    : earlierVerdictOn(state, queue, message, session);
  const failures = message.failures + charged;
  state.lost++;
  state.hasJustLost = true;
  state.observer?.onAttemptEnded(message, "lost");
  const blame = charged > 0 && { lost: message.lost + charged, reason: storedLostReason, error: "" };
  const lost: Partial<Message> = { failures, ...marks, ...blame };
  if (failures < attemptsMaxOf(message, queue.settings)) return state.requeue(message, lost);
  // A process whose lease has expired may only be blocked. One that has restarted cannot succeed any more.
  const maySucceed = state.isVersion11 && session.expiresAt <= state.time;
  if (!maySucceed || message.isSuperseded || message.children?.isOutdated)
    return state.bury(message, storedLostReason);
  // In log time, because the time for which a node was blocked counts as downtime.
  const delay = { ...state.after(0), availableAt: state.time + session.leaseMs };
  const losses = { ...lost.losses!, isLast: true } as const;
  state.requeue(message, { ...lost, ...delay, expiresAt: 0, losses });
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
