import type { State } from "../state.ts";

/** The messages of a flow, each with the position of its parent. */
type Flow = readonly { readonly queue: string; readonly parent?: number; readonly id?: string }[];

/**
 * A fingerprint of the queues and parents of a flow's messages; "" for a single message. Shapes are stored, so this function
 * must not change. A snapshot may lack them, so no command may depend on them.
 */
export function shapeOf(flow: Flow): string {
  if (flow.length === 1) return "";
  // FNV-1a.
  let hash = 0x811c9dc5;
  for (const { parent, queue } of flow) {
    const text = `${parent} ${queue.length} ${queue}`;
    for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  }
  return `${flow.length}.${(hash >>> 0).toString(36)}`;
}

/** Whether the numbers from `first` on belong to a flow with the shape of this one. */
export function isSameFlow(state: State, flow: Flow, first: number): boolean {
  const root = state.messages.get(first);
  const home = state.queues.get(flow[0]!.queue);
  const ids = home?.ownIds?.get(flow[0]!.id!) === first ? home.ownIds : home?.ids;
  if (first > state.shapesAfter) {
    const isKnown = root !== undefined || ids?.get(flow[0]!.id!) === first;
    if (isKnown) return (root?.shape || ids?.shapeOf(first) || "") === shapeOf(flow);
  }
  // The flow is from a snapshot without shapes. Only the messages that are left can tell.
  if (first + flow.length - 1 > state.lastId) return false;
  return flow.every(({ queue, parent }, i) => {
    const message = state.messages.get(first + i);
    if (message === undefined || parent === undefined) return true;
    // A child that has failed has left its flow.
    if (message.parent === 0) return message.attempt > 0 && (message.death ?? message).queue === queue;
    return message.parent === first + parent;
  });
}
