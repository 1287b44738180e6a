import { backoffOf } from "@coterie/node-kit/internal";
import { limits } from "../limits.ts";
import { attemptsMaxOf, type Message } from "../message.ts";
import type { State } from "../state.ts";

/** A consumer that was able to reject or postpone a message did not crash because of it. */
const cleared = { isSuspect: false, wasLost: false, losses: null } as const;

/** Rejects a message as a failure. `retryAfterMs`: null uses the queue's back-off, Infinity makes the message a dead letter. */
export function refuse(
  state: State,
  held: Message,
  reason: string,
  retryAfterMs: number | null,
  error = "",
): void {
  const message = state.history.endAttempt(held, "failed", reason, error);
  const { totals, settings } = state.queues.get(message.queue)!;
  totals.refused++;
  state.observer?.onAttemptEnded(message, "failed");
  const failures = message.failures + 1;
  const delayMs = retryAfterMs ?? backoffOf(settings, message.failures, `${message.id} ${message.attempt}`);
  if (failures >= attemptsMaxOf(message, settings) || delayMs === Number.POSITIVE_INFINITY)
    return state.bury(message, reason, error);
  const failed = { ...cleared, failures, error, ...state.after(delayMs) };
  state.requeue(message, { ...failed, reason: reason.slice(0, limits.reasonLengthMax) });
}

export function postpone(state: State, held: Message, delayMs: number): void {
  const isAside = held.isAside || (held.yieldsKey && delayMs > 0);
  state.requeue(held, { ...cleared, ...state.after(delayMs), isAside });
}

/** The consumer leaves the message to others. That is no failure, but the message shows the error, and keeps its turn in its key. */
export function decline(state: State, held: Message, delayMs: number, reason: string, error: string): void {
  const shown = { error, reason: reason.slice(0, limits.reasonLengthMax) };
  state.requeue(held, { ...cleared, ...shown, ...state.after(delayMs) });
}
