import { sleep, TimeoutError, withTimeLimit } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { isNamed } from "../../core/error-names.ts";
import type { Definitions, Objects } from "../../definition.ts";
import { WorkflowCancelledError, WorkflowFailedError } from "../errors.ts";
import { type Inspection, notFound } from "../methods.ts";
import { hasEnded } from "../state.ts";
import type { RunSummary, WorkflowLike } from "../types.ts";

export type ResultOf<Of extends Definitions[string]> = "signature" extends keyof Of
  ? Of extends WorkflowLike<unknown, infer Result>
    ? Result
    : never
  : never;

/** How long `resultOf` looks for the cause of a timeout. */
const diagnosisMs = 500;
const busyPauseMs = 100;

export async function resultOf<Types extends Definitions, Type extends keyof Types & string>(
  objects: Objects<Types>,
  type: Type,
  id: string,
  { signal: given, timeoutMs = Number.POSITIVE_INFINITY }: Wait = {},
): Promise<ResultOf<Types[Type]>> {
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
    throw new OptionError(`timeoutMs must be a number of at least 0, not ${String(timeoutMs)}.`);
  const end = (late: AbortSignal): ReturnType<typeof endOf> =>
    endOf(objects, type, id, given ? AbortSignal.any([given, late]) : late);
  let timeout: Error | undefined;
  const timedOut = (): Error =>
    (timeout = new TimeoutError(
      `Run "${id}" of ${type} has not ended within ${timeoutMs} ms. It continues.`,
    ));
  try {
    const { status, result, error } = await withTimeLimit(objects.host.clock, timeoutMs, end, timedOut);
    if (status === "completed") return result as ResultOf<Types[Type]>;
    if (status === "cancelled") throw new WorkflowCancelledError(error!.message);
    throw new WorkflowFailedError(`Run "${id}" of ${type} has failed: ${error!.message}`, { cause: error });
  } catch (error) {
    if (timeout === undefined || error !== timeout) throw error;
    // Unlike a summary, `inspect` replays the run, so it also finds a mismatch that is not stored yet.
    const wait = { signal: given, timeoutMs: diagnosisMs };
    const run = (await objects.call(type, id, "inspect", [], wait).catch(() => null)) as Inspection | null;
    if (run?.status !== "blocked") throw error;
    throw new TimeoutError(
      `Run "${id}" of ${type} is blocked, and has not ended within ${timeoutMs} ms. ${run.error!.message}`,
      { cause: run.error },
    );
  }
}

async function endOf<Types extends Definitions>(
  objects: Objects<Types>,
  type: keyof Types & string,
  id: string,
  signal: AbortSignal,
): Promise<RunSummary & { result?: unknown }> {
  // The run's node holds this call for a moment, in which a short run ends. The loop repeats a call that has failed.
  const first = (await objects
    .call(type, id, "_summary", [true, true], { signal })
    .catch(() => null)) as RunSummary | null;
  if (first && hasEnded(first)) return first;
  let startedAt = first?.startedAt;
  for (;;) {
    // The subscription starts before the read, so the end cannot fall between them.
    const messages = objects.subscribe(type, id, { signal });
    try {
      await messages.ready;
      const run = (await objects.call(type, id, "_summary", [true], { signal })) as RunSummary | null;
      startedAt ??= run?.startedAt;
      if (run === null || run.startedAt !== startedAt) throw notFound(type, id);
      if (hasEnded(run)) return run;
      // The other broadcasts are the run's stream.
      for await (const { message } of messages) if (typeof message === "string") break;
      const ended = (await objects.call(type, id, "_summary", [true], { signal })) as RunSummary | null;
      if (ended?.startedAt === startedAt && hasEnded(ended)) return ended;
    } catch (error) {
      // The wait outlasts a failover, even if a single call does not.
      if (signal.aborted || !isNamed(error, "TimeoutError", "BroadcastsLostError", "BusyError")) throw error;
      // All callers ask at once when the run ends.
      if (isNamed(error, "BusyError")) await sleep(objects.host.clock, busyPauseMs, signal);
    } finally {
      await messages[Symbol.asyncDispose]();
    }
  }
}
