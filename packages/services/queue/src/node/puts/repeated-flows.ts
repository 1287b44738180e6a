import type { FlowPut } from "../../core/flows/flows.ts";
import { isSameFlow, shapeOf } from "../../core/flows/shapes.ts";
import type { State } from "../../core/state.ts";
import { FlowConflictError } from "../../errors.ts";

// For a known id, the group adds nothing, and returns consecutive numbers from the root's on, whichever messages have them.
// A repetition without children gets only the root's number, which is always right.

export type Flows = readonly (readonly FlowPut[])[];

/** Finds conflicts before a call adds its other flows. Throws `FlowConflictError`. */
export function checkBeforePut(state: State, flows: Flows): void {
  const shapes = new Map<string, string>();
  for (const flow of flows) {
    const { queue, id } = flow[0]!;
    if (id === undefined) continue;
    const key = JSON.stringify([queue, id]);
    const shape = shapeOf(flow);
    const known = state.queues.get(queue)?.numberOf(id);
    const differs =
      (shapes.get(key) ?? shape) !== shape || (known !== undefined && !isSameFlow(state, flow, known));
    if (differs && flow.length > 1) throw new FlowConflictError(queue, id, false);
    if (!shapes.has(key)) shapes.set(key, shape);
  }
}

/** Finds conflicts with calls that this node had not seen before. The state must include the put. Throws `FlowConflictError`. */
export function checkAfterPut(state: State, flows: Flows, numbers: readonly number[]): void {
  let at = 0;
  for (const flow of flows) {
    const { queue, id } = flow[0]!;
    if (id !== undefined && flow.length > 1 && !isSameFlow(state, flow, numbers[at]!))
      throw new FlowConflictError(queue, id, flows.length > 1);
    at += flow.length;
  }
}
