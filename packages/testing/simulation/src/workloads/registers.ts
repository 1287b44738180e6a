import { checkLinearizable, type History, type KvInput, type KvOutput, kv } from "@coterie/checker";
import type { Random } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Workload } from "../suite.ts";

/** How to access the registers on a node. Values are numbers. A register is null before the first put. */
export interface RegistersAccess<Node> {
  readonly get: (node: Node, key: string, wait: Wait) => unknown;
  readonly put: (node: Node, key: string, value: number, wait: Wait) => unknown;
  /** Sets the register if its value is `from`. Returns whether it did. If not defined, the workload has no such calls. */
  readonly cas?: (node: Node, key: string, from: number | null, to: number, wait: Wait) => unknown;
  /** Whether the error proves that the call had no effect. Default: never. */
  readonly hadNoEffect?: (error: unknown) => boolean;
  /** Number of registers. Few registers cause more contention. Default: 3. */
  readonly keys?: number;
}

/** A call of the registers workload. */
export type RegisterCall = KvInput<number>;

/**
 * Clients that get, put, and compare and set a few registers. The history of each register must be linearizable. Every put writes
 * a unique value, so a get shows which put it has seen.
 */
export function registers<Node>(access: RegistersAccess<Node>): Workload<Node, RegisterCall> {
  const { keys = 3, cas } = access;
  return {
    draw(random, { index }) {
      const key = `k${random.between(1, keys)}`;
      const form = random.float();
      if (form < 0.45) return { op: "get", key };
      if (cas && form < 0.6) return { op: "cas", key, from: earlier(random, index), to: index };
      return { op: "put", key, value: index };
    },
    perform(node, call, wait) {
      if (call.op === "get") return access.get(node, call.key as string, wait);
      if (call.op === "put") return access.put(node, call.key as string, call.value, wait);
      if (call.op === "cas" && cas) return cas(node, call.key as string, call.from, call.to, wait);
      throw new TypeError(`The registers workload does not support ${call.op}.`);
    },
    ...(access.hadNoEffect ? { hadNoEffect: access.hadNoEffect } : {}),
    probe: { op: "put", key: "k1", value: -1 },
    judge: (history) => judgeRegisters(history as History<RegisterCall, KvOutput>),
  };
}

/** A value that an earlier call may have put, or none. */
function earlier(random: Random, index: number): number | null {
  return index > 0 && random.float() < 0.8 ? random.between(Math.max(0, index - 20), index - 1) : null;
}

/** Describes the operation that violates linearizability, and the operations around it. */
function judgeRegisters(history: History<RegisterCall, KvOutput>): string | undefined {
  // A history with only writes is always linearizable. The simulation itself checks that other calls are answered, too.
  if (!history.some(({ input, outcome }) => outcome === "ok" && input.op !== "put")) return undefined;
  const { verdict, violation, steps } = checkLinearizable(history, kv);
  if (verdict === "unknown")
    return `after ${steps} steps it is still unknown whether the history is linearizable`;
  if (violation === undefined) return undefined;
  const blocked = violation.blocked === undefined ? undefined : history[violation.blocked];
  const line = (i: number): string => {
    const { process, invokedAt, completedAt, input, outcome } = history[i]!;
    const output = outcome === "ok" ? (history[i] as { output?: KvOutput }).output : "?";
    const until = outcome === "ok" ? completedAt?.toFixed(1) : "...";
    return `  ${i === violation.blocked ? ">" : " "} ${process} [${invokedAt.toFixed(1)}, ${until}] ${kv.describe?.(input, output) ?? JSON.stringify(input)}`;
  };
  const around = [...violation.operations]
    .sort((a, b) => history[a]!.invokedAt - history[b]!.invokedAt)
    .filter((i) => !blocked || history[i]!.invokedAt <= (blocked.completedAt ?? Number.POSITIVE_INFINITY))
    .slice(-12);
  return `register ${String(violation.part)} is not linearizable: no valid order includes the operation marked >:\n${around.map(line).join("\n")}`;
}
