// Passes on what the queue has for a run: the end of a job, or an operator's retry of a failed job.
import type { ErrorInfo } from "@coterie/node-kit";
import type { Objects } from "../../definition.ts";
import { infoOf, storable } from "../limits.ts";
import type { Address, Outcome } from "../state.ts";

export interface EndedTask {
  readonly id?: number;
  readonly status: string;
  readonly output: unknown;
  readonly error: string | undefined;
  readonly cause?: ErrorInfo | undefined;
}

/** `key` is the step's idempotency key. A stored job may lack it. */
export type JobAddress = Address & { readonly key?: string };

/** A failed job or child, by the idempotency key of its step. A job also has the step's number in messages. */
export interface FailedWork {
  readonly key: string;
  readonly alias?: number | undefined;
}

/** A run's answer to the retry of a job. `later` means that the job's step is open. `done`: the step has its job again. */
export type Verdict = "later" | "done" | { readonly refusal: string } | { readonly parent: Address };

interface Report {
  readonly input: JobAddress;
  /** Empty if an operator retries the job. */
  readonly children: readonly EndedTask[];
  readonly attempt?: number;
  readonly signal?: AbortSignal;
  readonly postpone?: (ms: number) => never;
}

type Runs = Pick<Objects, "call"> & Partial<Pick<Objects, "host">>;

const [pauseMs, pauseMsMax] = [100, 60_000];

/** Resolves with true if the job has failed, and only a retry of its run may continue it. */
export async function passOn(
  objects: Runs,
  type: string | undefined,
  report: Report,
): Promise<true | undefined> {
  const { key, ...given } = report.input;
  const address = { ...given, type: type ?? given.type };
  const [job] = report.children;
  if (job) await objects.call(address.type, address.id, "_report", [address, outcomeOf(job), job.id ?? null]);
  if (job?.status === "completed" || key === undefined) return undefined;
  const verdict = await ask(objects, address, { key, alias: address.step }, job !== undefined);
  if (verdict === "done") return undefined;
  if (verdict === "later")
    return report.postpone?.(Math.min(pauseMs * 2 ** (report.attempt ?? 0), pauseMsMax));
  // The queue cancels the request if the run has continued the job in the meantime.
  if (!job && !report.signal?.aborted) objects.host?.warn(verdict.refusal);
  return true;
}

async function ask(
  objects: Runs,
  { type, id, runKey }: Address,
  work: FailedWork,
  isTrial: boolean,
): Promise<Exclude<Verdict, { readonly parent: Address }>> {
  const verdict = (await objects.call(type, id, "_retryFor", [runKey, work, isTrial])) as Verdict;
  if (typeof verdict === "string") return verdict;
  if ("parent" in verdict) return ask(objects, verdict.parent, { key: id }, isTrial);
  return { refusal: `A job is not retried, because run "${id}" of ${type} ${verdict.refusal}` };
}

function outcomeOf({ status, output, error, cause }: EndedTask): Outcome {
  if (status !== "completed" || error !== undefined)
    return { error: infoOf({ name: "TaskFailedError", message: error, code: cause?.code, cause }) };
  try {
    return { value: storable(output, "The job has completed, but its output") };
  } catch (thrown) {
    return { error: infoOf(thrown) };
  }
}
