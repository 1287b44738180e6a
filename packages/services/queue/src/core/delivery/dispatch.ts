import type { Steps } from "../collections.ts";
import { tellParents } from "../flows/flows.ts";
import { hasKeyLimits, sharesKeys } from "../keys/key-limits.ts";
import { chooseJudges } from "../legacy/suspects-before-version-8.ts";
import { limits } from "../limits.ts";
import { isExpired, type Message } from "../message.ts";
import type { Queue } from "../queue.ts";
import { nextTrial, watch } from "../retries/suspects.ts";
import type { Consumer, Pool, Session } from "../session.ts";
import type { State } from "../state.ts";

/** Updates the queue's `takers`, the consumers that can get a message, after a change to this consumer. */
function updateTaker(state: State, consumer: Consumer, session: Session): void {
  if (consumer.pool) updatePool(state, session, consumer.pool);
  else setTaker(state, consumer, session, true);
}

/** A free slot goes to the consumer that has waited longest for a message, so no queue starves. */
export function updatePool(state: State, session: Session, given: Pool): void {
  const members = [...session.consumers.values()].filter(({ pool }) => pool?.number === given.number);
  const pool = members.find((one) => one.pool!.revision > given.revision)?.pool ?? given;
  const hasSlot = members.reduce((sum, { holds }) => sum + holds, 0) < pool.slots;
  for (const member of members.sort((a, b) => a.turn - b.turn)) {
    member.pool = pool;
    setTaker(state, member, session, hasSlot);
  }
}

function setTaker(state: State, consumer: Consumer, session: Session, hasSlot: boolean): void {
  const queue = state.queues.get(consumer.queue)!;
  const canTake =
    hasSlot && consumer.wants > 0 && consumer.holds < consumer.prefetch && session.judges === null;
  state.limited.onChange(queue);
  if (!canTake) queue.takers.delete(consumer);
  else if (queue.takers.set(consumer, undefined)) {
    // Queues deliver in the order of this set.
    if (consumer.pool) state.touched.delete(queue);
    state.touched.add(queue);
  }
}

function updateTakers(state: State, session: Session): void {
  for (const consumer of session.consumers.values()) updateTaker(state, consumer, session);
}

function deliver(state: State, message: Message, consumer: Consumer): void {
  const session = state.sessions.get(consumer.session)!;
  const queue = state.queues.get(consumer.queue)!;
  const { holdMsMax } = queue.settings;
  const turn = ++state.turn;
  const delivered: Message = {
    ...message,
    session: session.id,
    consumer: consumer.number,
    turn,
    attempt: message.attempt + 1,
    heldSince: state.isVersion8 ? state.time : 0,
    availableAt: holdMsMax === Number.POSITIVE_INFINITY ? 0 : state.time + holdMsMax,
    isAside: message.isAside || (message.key !== "" && sharesKeys(queue.settings)),
    life: state.history.onDelivery(message, queue),
    declined: message.declined && {
      ...message.declined,
      forMs: state.time - message.declined.since,
      blocksKey: !sharesKeys(queue.settings) && queue.nextOf(message.key) !== undefined,
    },
  };
  state.change(message, delivered);
  state.delivered.push(delivered);
  queue.rate.add(state.time, queue.settings);
  queue.keyLimits.onDelivered(delivered, state.time, queue.settings);
  session.held.add(message.id);
  watch(session, delivered);
  // The takers are sorted by turn, so the consumer is removed before its turn changes.
  queue.takers.delete(consumer);
  consumer.turn = turn;
  consumer.holds++;
  if (--consumer.wants > 0) updateTaker(state, consumer, session);
  else removeConsumer(state, session, consumer);
}

/** Delivers messages as long as consumers are available. This is the last step of every command. */
export function* dispatch(state: State): Steps {
  tellParents(state);
  for (const queue of state.limited.openAt(state.time)) state.touched.add(queue);
  // Messages that were lost once go first. Otherwise they would start next to a suspect, and hide its guilt.
  if (state.isVersion8 && state.hasJustLost)
    for (const queue of state.touched)
      while (!queue.isPaused && queue.next?.losses && deliverReady(state, queue)) yield;
  state.hasJustLost = false;
  for (const queue of state.touched) {
    state.touched.delete(queue);
    if (queue.isPaused) continue;
    if (state.isVersion8) while (deliverSuspect(state, queue)) yield;
    else trySuspects(state, queue);
    while (deliverReady(state, queue)) yield;
    // Children may have expired.
    tellParents(state);
  }
}

/** Lets a message wait if its key is at a limit, and returns whether it did. */
function holdBack(state: State, { settings, keyLimits }: Queue, message: Message): boolean {
  if (message.key === "" || !hasKeyLimits(settings)) return false;
  const opensAt = keyLimits.opensAt(message.key, settings);
  if (!keyLimits.hasRoom(message.key, settings))
    state.change(message, { ...message, isAside: false, isBehind: true });
  else if (opensAt > state.time) state.change(message, { ...message, ...state.until(opensAt), dueWall: 0 });
  else return false;
  state.collections.makeRoom();
  return true;
}

/** Must be called after a change of the limits for keys. Held messages may now leave room for others. */
export function* applyKeyLimits(state: State, queue: Queue): Steps {
  for (const message of [...queue.places.held.keys()]) {
    if (message.key === "") continue;
    state.change(message, { ...message, isAside: message.isAside || sharesKeys(queue.settings) });
    yield;
  }
}

/** Delivers the next message, holds it back, or deletes it if it has expired. Returns false if there is nothing to do. */
function deliverReady(state: State, queue: Queue): boolean {
  const consumer = queue.takers.minKey();
  const message = consumer && queue.next;
  if (message === undefined || consumer === undefined || queue.opensAt > state.time) return false;
  if (holdBack(state, queue, message)) return true;
  if (!isExpired(message, state.time)) deliver(state, message, consumer);
  // If very many messages have expired, later commands delete the rest.
  else if (state.hasManyJudges && state.passedOver++ >= limits.stepMax) return false;
  else state.expire(message);
  return true;
}

/** Like `deliverReady`, for suspects. */
function deliverSuspect(state: State, queue: Queue): boolean {
  if (queue.places.suspect.size === 0 || queue.opensAt > state.time) return false;
  const trial = nextTrial(state, queue.name);
  if (trial === undefined) return false;
  const message = state.messages.get(trial.suspect.id)!;
  if (isExpired(message, state.time)) state.expire(message);
  else if (!holdBack(state, state.queues.get(message.queue)!, message))
    deliver(state, message, trial.consumer);
  return true;
}

/**
 * Before version 8, each suspect is redelivered to a session that
 * holds no other message. If that session is lost too, the message is to blame. A session that still holds other messages gets
 * no more messages until it has settled them.
 */
function trySuspects(state: State, queue: Queue): void {
  if (nextSuspect(state, queue) === undefined) return;
  for (const { consumer, replaces } of chooseJudges(state, queue)) {
    const suspect = nextSuspect(state, queue);
    if (suspect === undefined) return;
    if (replaces) release(state, replaces);
    const session = state.sessions.get(consumer.session)!;
    if (!state.hasManyJudges) queue.judge = session.id;
    session.judges = queue.name;
    if (session.held.size === 0) deliver(state, suspect, consumer);
    updateTakers(state, session);
  }
}

/** The suspect that can be delivered now. Deletes the expired suspects before it. */
function nextSuspect(state: State, queue: Queue): Message | undefined {
  let suspect = queue.places.suspect.minKey();
  for (; suspect !== undefined; suspect = queue.places.suspect.minKey()) {
    if (isExpired(suspect, state.time)) state.expire(suspect);
    else if (!holdBack(state, queue, suspect)) break;
  }
  return suspect === undefined || queue.opensAt > state.time ? undefined : suspect;
}

export function release(state: State, judge: Session): void {
  judge.judges = null;
  updateTakers(state, judge);
}

/** Must be called when a session was renewed or has settled a message. It may now get a suspect. */
export function offerAsJudge(state: State, session: Session): void {
  if (!state.hasManyJudges || state.suspects === 0) return;
  for (const consumer of session.consumers.values()) {
    const queue = state.queues.get(consumer.queue)!;
    if (queue.places.suspect.size > 0) state.touched.add(queue);
  }
}

/** Updates the session after one of its messages was settled or has timed out. */
export function settled(state: State, session: Session, message: Message): void {
  session.held.delete(message.id);
  if (session.watched.delete(message.id)) offerAsJudge(state, session);
  const consumer = session.consumers.get(message.consumer);
  if (consumer !== undefined) {
    consumer.holds--;
    updateTaker(state, consumer, session);
  }
  if (session.judges !== null && session.held.size === 0) endJudging(state, session);
  else if (session.held.size === 0) offerAsJudge(state, session);
}

/** Ends the test of a suspect. The next suspect is delivered before the session can get any other message. */
export function endJudging(state: State, session: Session): void {
  const queue = state.queues.get(session.judges!);
  release(state, session);
  // The queue may have been purged and removed while the session still held messages of other queues.
  if (queue === undefined) return;
  queue.judge = 0;
  if (!queue.isPaused) trySuspects(state, queue);
}

export function addConsumer(state: State, session: Session, consumer: Consumer): void {
  session.consumers.set(consumer.number, consumer);
  state.queues.get(consumer.queue)!.countConsumer(session, 1);
  updateTaker(state, consumer, session);
}

/** Removes a consumer. The session keeps the consumer's messages, and can still acknowledge them. */
export function removeConsumer(state: State, session: Session, consumer: Consumer): void {
  const queue = state.queues.get(consumer.queue)!;
  queue.takers.delete(consumer);
  state.limited.onChange(queue);
  queue.countConsumer(session, -1);
  // A judge that no longer consumes this queue will not take its suspect.
  if (state.hasManyJudges && session.judges === queue.name) state.touched.add(queue);
  session.consumers.delete(consumer.number);
  if (consumer.pool) updatePool(state, session, consumer.pool);
}
