import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { checkWait } from "../../call-checks.ts";
import { hooksOf } from "../../core/runtime.ts";
import type { Definitions, Objects } from "../../definition.ts";
import type { Inspection } from "../methods.ts";
import { type RunPage, type SearchRunsOptions, searchRuns } from "../search/search.ts";
import type { RunRecord } from "../types.ts";
import { type ResultOf, resultOf } from "./runs.ts";
import { type StreamOptions, streamOf } from "./streams.ts";

export interface GetRunOptions extends Wait {
  /** `before` of an earlier answer, to get earlier steps. */
  readonly before?: number | undefined;
}

/** Reads runs, with the same calls as for jobs. Only `runsOf` creates a handle, and a release may add members. */
export interface RunsHandle<Types extends Definitions = Definitions> {
  /** Returns a run with its latest steps; null if there is no run with this id. */
  get<Type extends keyof Types & string>(
    type: Type,
    id: string,
    options?: GetRunOptions,
  ): Promise<RunRecord<ResultOf<Types[Type]>> | null>;
  /**
   * Waits until a run has ended, by default without a time limit, and resolves with its output. Throws `WorkflowFailedError`,
   * `WorkflowCancelledError`, `WorkflowNotFoundError` and `TimeoutError`.
   */
  result<Type extends keyof Types & string>(
    type: Type,
    id: string,
    wait?: Wait,
  ): Promise<ResultOf<Types[Type]>>;
  /** Reads what the steps of a run write, until the run has ended. The iteration throws `WorkflowNotFoundError`. */
  stream<Chunk = unknown>(
    type: keyof Types & string,
    id: string,
    options?: StreamOptions,
  ): ReturnType<typeof streamOf<Chunk>>;
  /** Finds runs, newest first, in pages. It needs no worker, and wakes no run. */
  search<Type extends keyof Types & string = keyof Types & string>(
    options?: SearchRunsOptions<Type>,
  ): Promise<RunPage<Type>>;
}

/** Returns the calls that read the runs of these objects' workflows. The handle needs no closing. Throws `OptionError`. */
export function runsOf<Types extends Definitions>(objects: Objects<Types>): RunsHandle<Types> {
  if (typeof objects?.call !== "function")
    throw new OptionError("runsOf takes what cluster.objects resolves with: is an await missing?");
  const demandWorkflow = (type: string): void => {
    if (Object.hasOwn(objects.definitions, type) && !hooksOf(objects.definitions[type]!))
      throw new OptionError(`The type ${type} is not a workflow.`);
  };
  return {
    async get(type, id, options = {}) {
      checkWait("get", options, ["before"]);
      demandWorkflow(type);
      const { before, signal, timeoutMs } = options;
      const args = before === undefined ? [] : [{ before }];
      const run = (await objects.call(type, id, "inspect", args, {
        signal,
        timeoutMs,
      })) as Inspection | null;
      if (run === null) return null;
      const { result, ...record } = run;
      return { ...record, output: result as never };
    },
    async result(type, id, wait = {}) {
      checkWait("result", wait);
      demandWorkflow(type);
      return resultOf(objects, type, id, wait);
    },
    stream(type, id, options) {
      demandWorkflow(type);
      return streamOf(objects, type, id, options);
    },
    search: (options) => searchRuns(objects, options),
  };
}
