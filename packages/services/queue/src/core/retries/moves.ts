import { homeOf, keepMsOf } from "../history/life.ts";
import { firstOfKey, isUnstarted } from "../keys/key-order.ts";
import { customIdOf, keyOrder, type Message, sizeOfOutcome } from "../message.ts";
import type { Queue } from "../queue.ts";
import { fresh, type State } from "../state.ts";
import { askOwner } from "./owners.ts";

/** A superseded or final dead letter must not return to its queue. */
export function mayMove({ death }: Message, to: string): boolean {
  return !((death?.isSuperseded || death?.isFinal) && death.queue === to);
}

/**
 * Moves a waiting message to another queue. A dead letter starts again there. A failed child that returns to its own queue makes its parent
 * wait again. If the parent has failed meanwhile, it returns too, and so on up to the root of the flow.
 */
export function moveMessage(state: State, first: Message, firstQueue: string): void {
  if (state.isVersion11 && first.death === null) return transfer(state, first, state.queues.get(firstQueue)!);
  if (first.death?.owner && first.death.queue === firstQueue) return askOwner(state, first);
  for (let [message, queue] = [first, firstQueue]; ;) {
    const parent = message.death?.queue === queue ? parentOf(state, message) : undefined;
    state.add(message, {
      ...message,
      ...fresh,
      ...idIn(state, message, queue),
      queue,
      death: null,
      ...(state.isVersion11 && { life: lifeIn(state, message, queue) }),
      ...(parent && { parent }),
    });
    if (parent === undefined) return;
    waitAgain(state, state.messages.get(parent)!, message.id);
    const next = state.messages.get(parent)!;
    const home = next.death && state.queues.get(next.death.queue);
    if (!home || next.session !== 0 || !mayMove(next, home.name)) return;
    [message, queue] = [next, home.name];
    state.collections.makeRoom();
  }
}

/** Changes only the queue of a message that has not failed permanently. */
function transfer(state: State, message: Message, to: Queue): void {
  const { id, key, agesFrom, replacement } = message;
  const from = state.queues.get(message.queue)!;
  const ids = idIn(state, message, to.name);
  state.add(message, {
    ...message,
    ...ids,
    queue: to.name,
    life: lifeIn(state, message, to.name),
    // A superseded message stays behind, and could not unblock this one.
    replacement: replacement && { since: replacement.since },
    ...(to.settings.forwards !== undefined && { isSuspect: false, losses: null }),
  });
  if (to.settings.forwards !== undefined) return;
  const { putId } = ids;
  if (from.ownIds?.get(putId) === id)
    to.remember(putId, id, from.ownIds.ends.get(putId)! - state.time, message.shape);
  else if (from.ids.getWithin(putId, from.settings.rememberMs) === id)
    to.remember(putId, id, undefined, message.shape);
  const moved = state.messages.get(id)!;
  if (to.ages && agesFrom !== 0) state.change(moved, { ...moved, agesFrom });
  const first = moved.isBehind ? firstOfKey(state, to, key) : undefined;
  if (first && isUnstarted(first) && keyOrder.compare(moved, first) < 0)
    state.change(first, { ...first, isBehind: true });
}

/** A queue gets its history only with its first job, so the message brings its own time. */
function lifeIn({ queues }: State, message: Message, queue: string): Message["life"] {
  const keepMs = keepMsOf(queues.get(homeOf(message))?.settings ?? {});
  const { settings } = queues.get(queue)!;
  const isUndecided = (settings.keepMs ?? settings.keepMax) === undefined;
  return keepMs > 0 && isUndecided ? { keepMs, ...message.life } : message.life;
}

/** A message holds its id in the new queue, unless another one does. Before version 11, only a returning dead letter has an id. */
function idIn(state: State, message: Message, queue: string): Pick<Message, "putId" | "formerId"> {
  const keepsId = state.isVersion11 && !message.death?.isSuperseded;
  const id = message.death?.queue === queue ? message.formerId : keepsId ? customIdOf(message) : "";
  const isFree = id !== "" && state.queues.get(queue)!.holderOf(id) === undefined;
  return isFree ? { putId: id, formerId: "" } : { putId: "", formerId: id };
}

/** The number of a dead letter's parent, if that is still queued. A dead letter from another cluster names a message there. */
function parentOf(state: State, { id, death }: Message): number | undefined {
  const parent = death?.parent === undefined ? undefined : state.messages.get(death.parent);
  const isTold = parent?.children?.outcomes.some((outcome) => outcome.id === id);
  return isTold || state.ended.some(({ outcome }) => outcome.id === id) ? parent?.id : undefined;
}

function waitAgain(state: State, parent: Message, child: number): void {
  // The child may have failed in this very command, so that its parent does not know yet.
  const untold = state.ended.findIndex(({ outcome }) => outcome.id === child);
  if (untold >= 0) return void state.ended.splice(untold, 1);
  const { left, outcomes, bytes } = parent.children!;
  const outcome = outcomes.find(({ id }) => id === child)!;
  const children = {
    left: left + 1,
    outcomes: outcomes.filter((other) => other !== outcome),
    bytes: bytes - sizeOfOutcome(outcome),
  };
  if (parent.session === 0) state.add(parent, { ...parent, children, isAside: true });
  else state.change(parent, { ...parent, children: { ...children, isOutdated: true } });
}
