import { HistoryError } from "../errors.ts";
import type { History, Operation, ProcessId } from "./operation.ts";

/** An operation that has started. Call exactly one of these methods when it ends. Otherwise its outcome is unknown. */
export interface Ongoing<Output> {
  /** The operation returned a result. */
  ok(completedAt: number, output: Output): void;
  /** The operation certainly had no effect. */
  failed(completedAt: number): void;
  /** The caller gave up. The operation may take effect at any time, or never. */
  unknown(givenUpAt: number): void;
}

/** Records the operations of clients. */
export interface Recorder<Input, Output> {
  /** Records the start of an operation. */
  invoke(process: ProcessId, invokedAt: number, input: Input): Ongoing<Output>;
  /** Returns all operations so far, in the order of their calls. */
  history(): History<Input, Output>;
}

/** Creates a recorder. Take all times from one clock, virtual clock or counter. */
export function createRecorder<Input, Output>(): Recorder<Input, Output> {
  const operations: Operation<Input, Output>[] = [];
  return {
    invoke(process, invokedAt, input) {
      const index = operations.push({ process, invokedAt, input, outcome: "unknown" }) - 1;
      let open = true;
      const end = (operation: Operation<Input, Output>): void => {
        if (!open) throw new HistoryError("the operation was ended twice", { operation: index });
        open = false;
        operations[index] = operation;
      };
      const call = { process, invokedAt, input };
      return {
        ok: (completedAt, output) => end({ ...call, completedAt, output, outcome: "ok" }),
        failed: (completedAt) => end({ ...call, completedAt, outcome: "failed" }),
        unknown: (completedAt) => end({ ...call, completedAt, outcome: "unknown" }),
      };
    },
    history: () => [...operations],
  };
}
