import { checkLinearizable, type History, type KvInput, type KvOutput, kv } from "@coterie/checker";
import type { Operation } from "@coterie/simulation";
import type { Call, CellCall } from "./calls.ts";

type Value = number | null;

/** A call that has returned the previous value is a compare-and-set. A call that throws must be nothing but a read. */
function asRegister(call: CellCall, operation: Operation<Call>, found: unknown): Operation<KvInput<Value>> {
  const { op, name: key } = call;
  const to = op === "delete" ? null : call.value;
  const process = `${operation.process} call ${call.value}`;
  const isOk = operation.outcome === "ok";
  const [input, output]: [KvInput<Value>, unknown] =
    op === "get" || op === "throw"
      ? [{ op: "get", key }, found]
      : isOk
        ? [{ op: "cas", key, from: found as Value, to }, true]
        : [{ op: "put", key, value: to }, undefined];
  return { ...operation, process, input, output: isOk ? output : undefined };
}

function registerCalls(operation: Operation<Call>): Operation<KvInput<Value>>[] {
  const { input, output } = operation;
  if (input.op === "burst")
    return input.calls.map((call, i) => asRegister(call, operation, (output as Value[] | undefined)?.[i]));
  if (input.op === "repeat") return [asRegister(input.call, operation, output)];
  return "takesMs" in input ? [asRegister(input, operation, output)] : [];
}

/** The history of each cell must be linearizable. A call whose error says `mayCommit: false` must have no effect. */
export function judge(calls: readonly Operation<Call>[]): string | undefined {
  const history = calls.flatMap(registerCalls);
  if (!history.some(({ outcome }) => outcome === "ok")) return undefined;
  const { verdict, violation, steps } = checkLinearizable(history as History<KvInput, KvOutput>, kv);
  if (verdict === "unknown")
    return `after ${steps} steps it is still unknown whether the history is linearizable`;
  if (violation === undefined) return undefined;
  const lines = history.flatMap(({ process, invokedAt, completedAt, input, outcome, output }, i) => {
    if (!("key" in input) || input.key !== violation.part) return [];
    const times = `[${invokedAt.toFixed(1)}, ${completedAt?.toFixed(1) ?? "..."}]`;
    const mark = i === violation.blocked ? ">" : " ";
    return [
      `  ${mark} ${process} ${times} ${JSON.stringify(input)} ${outcome} ${output === undefined ? "" : output}`,
    ];
  });
  return `cell ${violation.part} is not linearizable: no valid order includes the call marked >:\n${lines.join("\n")}`;
}
