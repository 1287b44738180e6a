import { type Body, bodyOf } from "../body.ts";
import type { Steps } from "../collections.ts";
import type { CommandOf, Ending, Result } from "../commands.ts";
import { firstOfKey } from "../keys/key-order.ts";
import { limits } from "../limits.ts";
import { isExpired, type Message, storedLostReason } from "../message.ts";
import { decline, postpone, refuse } from "../retries/backoff.ts";
import { delayOwner, onOwnerDone } from "../retries/owners.ts";
import type { Session } from "../session.ts";
import type { State } from "../state.ts";
import { addConsumer, dispatch, removeConsumer, settled, updatePool } from "./dispatch.ts";

/** Adds a consumer. Repeating the command only updates its pool. Returns the ids of the messages that were delivered immediately. */
export function* consume(
  state: State,
  session: Session,
  { consumer: number, queue, prefetch, wants, mayWait, pool }: CommandOf<"consume">,
): Steps<Result> {
  if (pool) updatePool(state, session, pool);
  if (session.consumers.has(number)) return { values: [] };
  if (session.consumers.size >= limits.consumersMax)
    return { refused: "full", what: "consumers", limit: limits.consumersMax };
  const turn = ++state.turn;
  const consumer = {
    session: session.id,
    number,
    queue,
    prefetch,
    wants,
    holds: 0,
    turn,
    ...(pool && { pool }),
  };
  addConsumer(state, session, consumer);
  yield* dispatch(state);
  if (!mayWait && session.consumers.has(number)) removeConsumer(state, session, consumer);
  const held = state.delivered.filter((one) => one.session === session.id && one.consumer === number);
  return { values: held.map(({ id }) => id) };
}

/**
 * Ends deliveries. Skips messages that the session no longer holds, or holds in a later attempt. With `tellsLate`, which earlier
 * releases ignore, returns the positions of the acknowledgements that have left their messages in the group.
 */
export function settle(state: State, session: Session, { endings, tellsLate }: CommandOf<"settle">): Result {
  const late: number[] = [];
  const cancelled: number[] = [];
  for (const [i, ending] of endings.entries()) {
    const message = state.messages.get(ending.id);
    if (message?.session === session.id && message.attempt === ending.attempt) {
      if (state.isVersion10 && message.isCancelled && ending.how === "acknowledged") cancelled.push(i);
      end(state, message, ending);
      settled(state, session, message);
    } else if (tellsLate && message && ending.how === "acknowledged") late.push(i);
  }
  return { values: late, ...(cancelled.length > 0 && { cancelled }) };
}

export function end(state: State, held: Message, ending: Ending): void {
  const { how, retryAfterMs, reason, error, result, isPostponed } = ending;
  const isDeclined = how === "refused" && isPostponed && error && state.isVersion12;
  if (isDeclined) returnRates(state, held);
  const message = isDeclined ? asDeclined(state, held) : how === "released" ? held : asAccepted(held);
  if (message.isCancelled) return state.requeue(message);
  if (how === "refused" && isPostponed && state.isVersion7 && Number.isFinite(retryAfterMs))
    return error && state.isVersion11
      ? decline(state, message, retryAfterMs!, reason ?? "", error)
      : postpone(state, message, retryAfterMs!);
  if (how === "refused") return refuse(state, message, reason ?? "refused", retryAfterMs ?? null, error);
  if (how === "released") return state.requeue(message);
  if (result && message.children?.owned) onOwnerDone(state, message);
  state.acknowledge(message, result ? bodyOf(result) : ("" as Body), reason ?? "");
}

function asDeclined({ time, lastId }: State, held: Message): Message {
  return { ...held, declined: { since: held.declined?.since ?? time, upToId: lastId, isOwn: true } };
}

/** Once a consumer has worked on a declined message, the wait is over for its whole key. */
function asAccepted(held: Message): Message {
  return held.declined?.isOwn ? { ...held, declined: null } : held;
}

/** A declined delivery counts towards neither the rate of its queue nor that of its key. */
function returnRates(state: State, held: Message): void {
  const queue = state.queues.get(held.queue)!;
  const { rate, keyLimits, settings } = queue;
  rate.remove(held.heldSince);
  const opensAt = keyLimits.opensAt(held.key, settings);
  keyLimits.remove(held, state.time, settings);
  // If a key allows several deliveries at once, its rate may have delayed the next message already.
  const next = opensAt > state.time ? firstOfKey(state, queue, held.key) : undefined;
  if (next?.session === 0 && next.availableAt === opensAt && next.dueWall === 0)
    state.change(next, { ...next, ...state.after(0) });
}

/** Handles ended delays, expired messages and overdue deliveries, up to a limit per command. Later commands handle the rest. */
export function* endTimers(state: State): Steps {
  for (let i = 0; i < limits.stepMax; i++) {
    const message = state.due;
    if (message === undefined) return;
    state.collections.makeRoom();
    if (message.session !== 0) {
      state.overdue.push(message);
      delayOwner(state, message);
      refuse(state, asAccepted(message), "held for too long", null);
      settled(state, state.sessions.get(message.session)!, message);
    } else if (isExpired(message, state.time)) state.expire(message);
    else endDelay(state, message);
    yield;
  }
}

/** Skipped downtime may have brought a delay forward by too much. */
function endDelay(state: State, message: Message): void {
  const end = state.timers.endOf(message);
  if (end > state.time) state.change(message, { ...message, ...state.until(end) });
  else if (message.losses?.isLast) state.bury(message, storedLostReason);
  else state.update(message, state.after(0));
}
