// The root of a flow can own its only child. The consumer of the root, such as a workflow's run, then decides whether the child runs
// again after it has failed:
// - If an operator retries the child, it waits in its queue. A copy of the root without children asks the owner.
// - The owner agrees by putting a new root, which adopts the child. If the request ends without that, the child is a dead letter again.
// - The owner can refuse in advance, by acknowledging the root with a result.
import { bodyOf } from "../body.ts";
import type { Put } from "../commands.ts";
import { type Message, type Outcome, usual } from "../message.ts";
import { fresh, type State } from "../state.ts";

/** The fields of a flow's messages that matter here. */
interface FlowPut extends Put {
  readonly queue: string;
  readonly owns?: { readonly continues?: number | undefined };
}

/** A dead letter keeps the body of its root, which counts towards no quota. */
const rootBytesMax = 4_096;
/** As long as a worker waits before it reports a handler that has exceeded `holdMsMax`. Logs replay with this value, so it must not change. */
const graceMs = 5_000;

export function isOwning(state: State, flow: readonly FlowPut[]): boolean {
  const { owns, body } = flow[0]!;
  return state.isVersion10 && owns !== undefined && flow.length === 2 && body.length <= rootBytesMax;
}

/** Makes the message that the flow continues the child of `root`, and returns its number. Undefined if it is not available. */
export function adopt(state: State, flow: readonly FlowPut[], root: number): number | undefined {
  const { continues } = flow[0]!.owns!;
  const { queue, delayMs = 0 } = flow[1]!;
  const message = continues === undefined ? undefined : state.messages.get(continues);
  if (message === undefined || (message.death ?? message).queue !== queue) return undefined;
  const { id, death, children, session } = message;
  const isInFlow = message.parent !== 0 || (children !== null && !children.asking);
  if (isInFlow || message.isCancelled || death?.isSuperseded || message.onward || (death && session !== 0))
    return undefined;
  // Otherwise it has failed without an owner, and was retried already.
  if (death || children) {
    // An owner delays the put only to find the message and to cancel it.
    const given = delayMs > 0 ? state.after(delayMs) : contentOf(state, message, flow[1]!);
    const place = { queue, isAside: true, death: null, children: null, parent: root };
    state.add(message, { ...message, ...fresh, ...given, ...place });
  } else state.change(message, { ...message, parent: root });
  const request = children?.asking && state.messages.get(children.asking.request);
  if (request?.session === 0) state.delete(request);
  else if (request) {
    state.change(request, { ...request, isCancelled: true });
    state.cancelled.push(request);
  }
  return id;
}

/** The owner's code may have been corrected since the message has failed. */
function contentOf(state: State, message: Message, put: FlowPut): Partial<Message> {
  const { queue, body, key = "", priority = 0, keyPriority = 0 } = put;
  const { life } = state.history.onPut(state.queues.get(queue)!, put, 0, message);
  return { ...state.after(0), body: bodyOf(body), key, priority, keyPriority, life };
}

/** For a repeated put: the child of the known root, unless that has ended. */
export function adoptedBy(state: State, flow: readonly FlowPut[], root: number): number | undefined {
  return flow.length === 2 ? state.messages.get(root)?.children?.owned : undefined;
}

/** Moves a dead letter back to its queue, where it waits for its owner's decision. */
export function askOwner(state: State, message: Message): void {
  const { id, queue, death, error, expiresAt } = message;
  const owner = death!.owner!;
  const requests = state.queues.get(owner.queue);
  if (requests === undefined || requests.settings.forwards !== undefined)
    return state.change(message, { ...message, death: { ...death!, isFinal: true } });
  const request = ++state.lastId;
  requests.totals.put++;
  state.add(undefined, { ...usual, ...owner, id: request, parent: id, putAt: state.history.clock.wall });
  const children = {
    left: 1,
    outcomes: [],
    bytes: 0,
    asking: { request, dead: { queue, death, error, expiresAt } },
  };
  state.add(message, { ...message, ...fresh, queue: death!.queue, death: null, isAside: true, children });
}

export function onRequestEnded(state: State, message: Message, { id, isDone }: Outcome): void {
  const { request, dead } = message.children!.asking!;
  if (id !== request) return;
  if (!state.queues.has(dead.queue)) return state.delete(message);
  const death = { ...dead.death!, ...(isDone && { isFinal: true as const }) };
  state.add(message, { ...message, ...fresh, ...dead, death, children: null });
}

/** Must be called when a root that owns its child is acknowledged with a result. */
export function onOwnerDone(state: State, root: Message): void {
  const child = state.messages.get(root.children!.owned!);
  if (child?.death?.owner && child.death.parent === root.id)
    state.change(child, { ...child, death: { ...child.death, isFinal: true } });
}

/** The handler of an overdue message may still run, so its owner must not learn of its end at once. */
export function delayOwner(state: State, { parent }: Message): void {
  const root = parent === 0 ? undefined : state.messages.get(parent);
  if (root?.children?.owned && root.session === 0) state.update(root, state.after(graceMs));
}
