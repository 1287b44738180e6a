import { canonical } from "../history/canonical.ts";
import { illegal, type Model, type Seen, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a queue. */
export type QueueInput = { readonly op: "enqueue"; readonly value: unknown } | { readonly op: "dequeue" };

/** `dequeue` returns the value, or null if the queue is empty. The output of `enqueue` is ignored. */
export type QueueOutput = unknown;

/** An unbounded FIFO queue. Its state is the list of values, oldest first. */
export const queue: Model<readonly unknown[], QueueInput, QueueOutput> = {
  name: "queue",
  ...acceptOps({ enqueue: { value: "value" }, dequeue: {} }),
  initial: () => [],
  step(state, input, output) {
    switch (input.op) {
      case "enqueue":
        return [...state, input.value];
      case "dequeue":
        return matches(state[0], output) ? state.slice(1) : illegal;
      default:
        throw unknownOperation("queue", input);
    }
  },
  key: canonical,
  describe: (input, output) =>
    input.op === "dequeue" ? `dequeue → ${formatValue(output)}` : `enqueue ${formatValue(input.value)}`,
};

function matches(oldest: unknown, output: Seen<unknown>): boolean {
  return output === unseen || canonical(oldest ?? null) === canonical(output ?? null);
}
