import type { Body } from "../body.ts";
import type { Put, Result } from "../commands.ts";
import { limits } from "../limits.ts";
import { type Outcome, sizeOfOutcome } from "../message.ts";
import { add, refusalOf } from "../puts/puts.ts";
import type { Queue } from "../queue.ts";
import { adopt, adoptedBy, isOwning, onRequestEnded } from "../retries/owners.ts";
import type { State } from "../state.ts";
import { shapeOf } from "./shapes.ts";

/** A message of a flow. */
export interface FlowPut extends Put {
  readonly queue: string;
  /** The position of the parent in the flow, which is before that of the child. The root has no parent. */
  readonly parent?: number;
  /** For a root with one child: see `owners.ts`. `continues` is an earlier message to use as the child. Ignored before version 10. */
  readonly owns?: { readonly continues?: number | undefined };
}

/** Puts all flows or none. Skips a flow if its queue knows the id of its root. Returns the numbers of all messages. */
export function putFlows(
  state: State,
  flows: readonly (readonly FlowPut[])[],
  at: number,
  isRunningWork = false,
): Result {
  const added = new Map<Queue, FlowPut[]>();
  for (const flow of flows) {
    const isKnown =
      !flow[0]!.replace && state.queues.get(flow[0]!.queue)?.numberOf(flow[0]!.id) !== undefined;
    for (const put of flow) {
      const queue = state.queues.get(put.queue);
      if (queue === undefined) return { refused: "no-queue", queue: put.queue };
      if (queue.settings.forwards !== undefined && flow.length > 1)
        return { refused: "elsewhere", queue: put.queue };
      if (!added.has(queue)) added.set(queue, []);
      if (!isKnown) added.get(queue)!.push(put);
    }
  }
  return (
    refusalOf(state, added, isRunningWork) ?? { values: flows.flatMap((flow) => addFlow(state, flow, at)) }
  );
}

/** The messages of a flow have consecutive numbers, except for an adopted child. */
function addFlow(state: State, flow: readonly FlowPut[], at: number): number[] {
  const known = state.queues.get(flow[0]!.queue)!.numberOf(flow[0]!.id);
  if (known !== undefined && !flow[0]!.replace)
    return flow.map((_, i) => (i === 1 && adoptedBy(state, flow, known)) || known + i);
  const first = state.lastId + 1;
  const counts = flow.map(() => 0);
  for (const { parent } of flow) if (parent !== undefined) counts[parent]!++;
  const shape = flow[0]!.id === undefined ? "" : shapeOf(flow);
  const owns = isOwning(state, flow);
  const adopted = owns ? adopt(state, flow, first) : undefined;
  return flow.map((put, i) => {
    if (i === 1 && adopted !== undefined) {
      // The number stays unused, so that a repeated put cannot return that of another message.
      state.lastId++;
      return adopted;
    }
    const left = counts[i]!;
    return add(state, state.queues.get(put.queue)!, put, at, {
      putId: put.id ?? "",
      shape: i === 0 ? shape : "",
      // A parent that held its key would wait for ever for a child with the same key.
      isAside: left > 0 || put.isAside === true,
      parent: put.parent === undefined ? 0 : first + put.parent,
      children:
        left > 0 ? { left, outcomes: [], bytes: 0, ...(owns && { owned: adopted ?? first + 1 }) } : null,
    });
  });
}

/** Records the outcomes of children in their parents. A separate step, because commands work on lists of message records. */
export function tellParents(state: State): void {
  if (state.ended.length === 0) return;
  for (const [id, ended] of Map.groupBy(state.ended.splice(0), ({ parent }) => parent)) {
    const parent = state.messages.get(id);
    if (!parent?.children) continue;
    if (parent.children.asking) {
      for (const { outcome } of ended) onRequestEnded(state, parent, outcome);
      continue;
    }
    let { bytes } = parent.children;
    const outcomes = parent.children.outcomes.concat(
      ended.map(({ outcome }) => {
        const kept =
          bytes + sizeOfOutcome(outcome) <= limits.outcomesBytesMax ? outcome : withoutDetails(outcome);
        bytes += sizeOfOutcome(kept);
        return kept;
      }),
    );
    const left = parent.children.left - ended.length;
    state.update(parent, { children: { ...parent.children, left, outcomes, bytes } });
  }
}

function withoutDetails(outcome: Outcome): Outcome {
  if (outcome.result === "" && outcome.reason === "") return outcome;
  // This text is part of the replicated state, so it must not change.
  return { ...outcome, result: "" as Body, reason: "the outcomes of the children are too large" };
}
