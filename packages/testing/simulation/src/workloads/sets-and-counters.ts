import { checkCounter, checkSet, type EventualOptions, type EventualReport } from "@coterie/checker";
import type { Random } from "@coterie/node-kit";
import { chooseOptions, type OptionRule } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { WorldOptionsError } from "../errors.ts";
import type { Operation, Workload } from "../suite.ts";

/** The options that `sets` and `counters` share. */
export interface KeyedOptions {
  /** Number of keys. Default: 3. */
  readonly keys?: number;
  /**
   * Whether reads may miss acknowledged additions, as in an eventually consistent system. Only the final reads must then contain
   * them all. Default: false.
   */
  readonly staleReads?: boolean;
  /** The virtual time between the last call and the final reads. Default: 10,000 with `staleReads`, and otherwise 0. */
  readonly settleMs?: number;
  /** Whether the error proves that the call had no effect. Default: never. */
  readonly hadNoEffect?: (error: unknown) => boolean;
}

/** How to access the sets on a node. Values are strings. A set is empty before the first addition. */
export interface SetsAccess<Node> extends KeyedOptions {
  readonly add: (node: Node, key: string, value: string, wait: Wait) => unknown;
  /** Returns an array of the values, in any order. */
  readonly read: (node: Node, key: string, wait: Wait) => unknown;
}

/** How to access the counters on a node. A counter is 0 before the first addition. */
export interface CountersAccess<Node> extends KeyedOptions {
  /** Adds a whole number from 1 to 9. */
  readonly add: (node: Node, key: string, by: number, wait: Wait) => unknown;
  readonly read: (node: Node, key: string, wait: Wait) => unknown;
}

type Read = { readonly op: "read"; readonly key: string };
/** A call of the sets workload. */
export type SetCall = Read | { readonly op: "add"; readonly key: string; readonly value: string };
/** A call of the counters workload. */
export type CounterCall = Read | { readonly op: "add"; readonly key: string; readonly by: number };

/**
 * Clients that add unique values to a few sets, and read them. At the end, every healthy node reads every set. A read must
 * contain each value that was acknowledged before it began, and no value that was never added. Throws `WorldOptionsError`.
 */
export function sets<Node>(access: SetsAccess<Node>): Workload<Node, SetCall> {
  return {
    ...keyed<SetCall>("set", access, checkSet, (key, index) => ({ op: "add", key, value: `v${index}` })),
    perform: (node, call, wait) =>
      call.op === "add" ? access.add(node, call.key, call.value, wait) : access.read(node, call.key, wait),
  };
}

/**
 * Clients that add to a few counters, and read them. At the end, every healthy node reads every counter. A read must include each
 * amount that was acknowledged before it began, and must not exceed the sum of all attempts. Throws `WorldOptionsError`.
 */
export function counters<Node>(access: CountersAccess<Node>): Workload<Node, CounterCall> {
  return {
    ...keyed<CounterCall>("counter", access, checkCounter, (key, _, random) => ({
      op: "add",
      key,
      by: random?.between(1, 9) ?? 1,
    })),
    perform: (node, call, wait) =>
      call.op === "add" ? access.add(node, call.key, call.by, wait) : access.read(node, call.key, wait),
  };
}

const aFunction: OptionRule<never> = { is: [(value) => typeof value === "function", "be a function"] };

function keyed<Call extends SetCall | CounterCall>(
  type: "set" | "counter",
  access: SetsAccess<never> | CountersAccess<never>,
  check: (history: never, options: EventualOptions) => EventualReport,
  addition: (key: string, index: number, random?: Random) => Call,
): Omit<Workload<never, Call>, "perform"> {
  const { keys, staleReads, settleMs, hadNoEffect } = chooseOptions(
    `${type}s`,
    access,
    {
      add: aFunction,
      read: aFunction,
      keys: { default: 3, min: 1, max: 100, whole: true },
      staleReads: { default: false },
      settleMs: { default: access?.staleReads ? 10_000 : 0, min: 0 },
      hadNoEffect: { default: () => false, ...aFunction },
    },
    WorldOptionsError,
  );
  const reads = Array.from({ length: keys }, (_, i) => ({ op: "read", key: `k${i + 1}` }) as Call);
  return {
    draw(random, { index }) {
      const read = reads[random.between(0, keys - 1)]!;
      return random.float() < 0.5 ? read : addition(read.key, index, random);
    },
    hadNoEffect,
    probe: addition("k1", -1),
    final: { calls: reads, afterMs: settleMs },
    judge(history, run) {
      const settledAt = staleReads ? run?.settledAt : 0;
      for (const [key, part] of Map.groupBy(history, ({ input }) => input.key)) {
        // One key may have nothing to check. The simulation itself requires that additions and final reads are answered.
        const [finding] = check(part as never, { settledAt, warn: false }).findings;
        if (finding === undefined) continue;
        const lines = finding.operations.map((index) => describe(index, part[index]!));
        const story = finding.story.replace(/, (a read )?after settledAt,?/, (_, read) =>
          read ? ", a later read," : "",
        );
        return [`${type} ${key}: ${story}`, ...lines].join("\n");
      }
      return undefined;
    },
  };
}

function describe(index: number, { input, invokedAt, completedAt, output }: Operation): string {
  const result = output === undefined ? "" : ` → ${JSON.stringify(output)}`;
  return `  ${index}: [${invokedAt.toFixed(1)}, ${completedAt?.toFixed(1)}] ${JSON.stringify(input)}${result}`;
}
