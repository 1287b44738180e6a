import { type Host, TimeoutError } from "@coterie/node-kit";
import {
  type CallParts,
  type HandlerCall,
  hookOf,
  reportFailure,
  runHandler,
} from "@coterie/node-kit/internal";
import type { Cancel } from "@coterie/ports";
import { runtimeOf } from "../../core/runtime.ts";
import { outcomeAt } from "../replay/history.ts";
import { inputItemOf, type RunObject } from "../state.ts";
import { Postponement } from "./step-context.ts";

export interface WatchedStep {
  readonly type: string;
  readonly id: string;
  readonly name: string;
  readonly attempt: number;
}

export interface StepParts extends Pick<CallParts, "span"> {
  readonly kind: "step" | "run-failure";
  readonly runInput: () => unknown;
  readonly key: string | undefined;
  readonly signal: AbortSignal;
  /** Whether no retry follows this error. Without one: whether the attempts are used up. */
  readonly isLast: (failure?: { readonly thrown: unknown }) => boolean;
}

/** Work has this long to react to its time limit, as for a job. */
const graceMs = 5_000;

const isPostponed = (error: unknown): boolean => error instanceof Postponement;

function callOf(
  { type, id, name, attempt }: WatchedStep,
  parts: Pick<StepParts, "kind" | "runInput" | "key">,
  isLastAttempt: boolean,
): HandlerCall {
  const { kind, runInput, key } = parts;
  return {
    kind,
    name: type,
    id,
    step: name,
    attempt,
    input: runInput(),
    key,
    isLastAttempt,
    isCancelled: false,
  };
}

/** Passes one attempt to the hook of handlers. */
export function runStep(host: Host, step: WatchedStep, parts: StepParts, work: () => unknown): unknown {
  const { span, signal, isLast } = parts;
  let call: HandlerCall | undefined;
  const describe = (): HandlerCall => (call ??= callOf(step, parts, isLast()));
  if (!hookOf(host).middleware) return runHandler(host, { describe, span, isPostponed }, work);
  const isLate = (): boolean => signal.reason instanceof TimeoutError;
  let isReported = false;
  let cancelReport: Cancel | undefined;
  const onAbort = (): void => {
    if (!isLate()) return;
    cancelReport = host.clock.wake(host.clock.now() + graceMs, () => {
      isReported = true;
      reportStep(host, step, parts, signal.reason);
    });
  };
  return runHandler(host, { describe, span, isPostponed }, async () => {
    signal.addEventListener("abort", onAbort);
    try {
      const value = await work();
      if (isLate() && !isReported) throw signal.reason;
      return value;
    } catch (thrown) {
      const isCancelled = isReported || (signal.aborted && !isLate());
      if (isCancelled) Object.assign(describe(), { isCancelled });
      else if (!isPostponed(thrown))
        Object.assign(describe(), { isLastAttempt: isLast({ thrown: isLate() ? signal.reason : thrown }) });
      throw thrown;
    } finally {
      signal.removeEventListener("abort", onAbort);
      cancelReport?.();
    }
  });
}

/** Tells middleware of a failure that the step's work has not thrown. */
export function reportStep(host: Host, step: WatchedStep, parts: StepParts, thrown: unknown): void {
  const describe = (): HandlerCall => callOf(step, parts, parts.isLast({ thrown }));
  void reportFailure(host, { describe, span: parts.span }, thrown);
}

/** Tells middleware that the run has failed, once that is durable. */
export async function reportFailedRun(object: RunObject, thrown: unknown): Promise<void> {
  const { type, name: id, objects, state } = object;
  if (!hookOf(objects.host).middleware) return;
  const { value } = await outcomeAt(object, { item: inputItemOf(state.run!) });
  const parts = { kind: "run-failure", runInput: () => value, key: state.run!.limitKey } as const;
  const describe = (): HandlerCall => callOf({ type, id, name: "", attempt: 1 }, parts, true);
  runtimeOf(object).afterCommit(() => void reportFailure(objects.host, { describe }, thrown));
}
