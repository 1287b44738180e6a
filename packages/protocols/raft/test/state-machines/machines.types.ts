import type { Host } from "@coterie/host";
import { json, type StateMachine, stateMachine } from "@coterie/state-machine";
import { createRaft } from "../../src/index.ts";

type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
type Machine = StateMachine<string, number, null, boolean>;
type Member = Awaited<ReturnType<typeof createRaft<string, number, null, boolean>>>;
declare const host: Host;

class Waits implements Machine {
  commands = json<string>();
  results = json<number>();
  async apply(text: string) {
    return text.length;
  }
  async query(_: null) {
    return true;
  }
  snapshot() {
    return [];
  }
  async restore() {}
}

const simple = stateMachine({
  initial: { sum: 0 },
  apply: async (state, text: string) => (state.sum += text.length),
  query: async (state) => state.sum > 0,
});
const ofClass = await createRaft(host, { group: "g", voters: [], stateMachine: new Waits() });
const ofSimple = await createRaft(host, { group: "g", voters: [], stateMachine: simple });
true satisfies Same<typeof ofClass, Member>;
true satisfies Same<typeof ofSimple, Member>;

// Programs for synchronous state machines keep their types.
declare const machine: Machine;
const result = machine.apply("", { index: 1, time: 0 });
true satisfies Same<typeof result, number>;
true satisfies Same<ReturnType<Machine["query"]>, boolean>;
export const literal: Machine = {
  ...machine,
  apply: (text, at) => text.length + at.index,
  query(query) {
    return query === null;
  },
};
// @ts-expect-error The result is not a number.
export const wrong: Machine = { ...machine, apply: async (text: string) => text };
