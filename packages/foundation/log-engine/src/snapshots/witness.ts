import { Replica, type StateMachine } from "@coterie/state-machine";
import { WitnessError } from "../errors.ts";
import type { ReadableSnapshot } from "./sender.ts";
import { sumOf } from "./sum.ts";

const refuse = (): never => {
  throw new WitnessError("have a state", null);
};

/** The state machine of a witness, which holds no state. */
export const nothing: StateMachine<never, never, never, never> = {
  commands: { encode: refuse, decode: refuse },
  results: { encode: refuse, decode: refuse },
  apply: refuse,
  query: refuse,
  snapshot: () => [],
  restore: async () => {},
};

/** The snapshot that a witness receives: only the position in the log and the members. */
export function withoutState({ meta }: Pick<ReadableSnapshot, "meta">): ReadableSnapshot {
  const { fileFormat: _, ...position } = meta;
  return {
    meta: position,
    sum() {
      return sumOf(this.read(0));
    },
    async *read(offset) {
      let skip = offset;
      for await (const chunk of new Replica(nothing).snapshot()) {
        if (skip < chunk.length) yield chunk.subarray(skip);
        skip = Math.max(0, skip - chunk.length);
      }
    },
  };
}
