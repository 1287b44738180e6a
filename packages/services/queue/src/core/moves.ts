import { type Message, sizeOfOutcome } from "./message.ts";
import { askOwner } from "./owners.ts";
import { fresh, type State } from "./state.ts";

/** A superseded or final dead letter must not return to its queue. */
export function mayMove({ death }: Message, to: string): boolean {
  return !((death?.isSuperseded || death?.isFinal) && death.queue === to);
}

/**
 * Moves a waiting message to another queue, where it has no failures. A failed child that returns to its own queue makes its parent
 * wait again. If the parent has failed meanwhile, it returns too, and so on up to the root of the flow.
 */
export function moveMessage(state: State, first: Message, firstQueue: string): void {
  if (first.death?.owner && first.death.queue === firstQueue) return askOwner(state, first);
  for (let [message, queue] = [first, firstQueue]; ; ) {
    const parent = message.death?.queue === queue ? parentOf(state, message) : undefined;
    state.add(message, {
      ...message,
      ...fresh,
      ...idIn(state, message, queue),
      queue,
      death: null,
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

/** A dead letter that returns to its queue takes its id back, unless another message holds it. */
function idIn(state: State, message: Message, queue: string): Pick<Message, "putId" | "formerId"> {
  const id = message.death?.queue === queue ? message.formerId : "";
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
