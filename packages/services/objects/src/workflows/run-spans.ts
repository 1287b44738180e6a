// The spans of a run. All are children of the span of its start, which has ended, so a killed process leaves none without a parent.
// The workflow's function has no active span. Spans come from work that really runs and from commits, so a replay repeats none.
import { activeTracer, type Span, type SpanAttributes } from "@coterie/service-kit/internal";
import { runAttributes, runtimeOf } from "../core/runtime.ts";
import type { Command } from "./replay/execution.ts";
import type { RunObject } from "./state.ts";
import { Postponement } from "./steps/step-context.ts";
import type { WatchedStep } from "./steps/step-middleware.ts";
import type { ErrorInfo } from "./types.ts";

/** Gives the run a new trace, which links to its previous one. */
export function beginTrace(object: RunObject): void {
  const run = object.state.run!;
  const span = activeTracer()?.startFrom(undefined, `${run.turns > 0 ? "resume" : "start"} ${object.type}`, {
    attributes: runAttributes(object),
    link: run.trace,
  });
  const trace = span?.context;
  if (trace === undefined) return;
  run.trace = trace;
  runtimeOf(object).afterCommit(() => span!.end());
}

/** Records the run as a whole, once its end is durable. */
export function recordRun(object: RunObject, status: string): void {
  if (activeTracer() === undefined) return;
  const { startedAt, continuedAt = startedAt, error } = object.state.run!;
  const failure = status === "failed" ? error : undefined;
  recordAfterCommit(object, `run ${object.type}`, { "coterie.outcome": status }, continuedAt, failure);
}

/** Records a sleep or a wait for an event, once its end is durable. */
export function recordWait(
  object: RunObject,
  { kind, name, at }: Command,
  error: ErrorInfo | undefined,
): void {
  if (activeTracer() === undefined) return;
  const title = `${kind === "sleep" ? "sleep" : "wait"} ${name}`;
  recordAfterCommit(object, title, { "coterie.step.name": name }, at, error);
}

function recordAfterCommit(
  object: RunObject,
  title: string,
  own: SpanAttributes,
  startedAt: number,
  error: ErrorInfo | undefined,
): void {
  const { trace } = object.state.run!;
  const { now } = object;
  const attributes = { ...runAttributes(object), ...own };
  runtimeOf(object).afterCommit(() => {
    const span = activeTracer()?.startFrom(trace, title, { attributes, startedAt });
    if (error) span?.fail(error, undefined, now);
    else span?.end(undefined, now);
  });
}

/** Starts and ends the span of one attempt of a step. `trace` is the run's context. */
export function inStepSpan<Result>(
  trace: unknown,
  { type, id, name, attempt }: WatchedStep,
  signal: AbortSignal,
  work: (span?: Span) => Result,
): Result | Promise<Awaited<Result>> {
  const span = activeTracer()?.startFrom(trace, `step ${name}`, {
    attributes: {
      ...runAttributes({ type, name: id }),
      "coterie.step.name": name,
      "coterie.attempt": attempt,
    },
  });
  return span === undefined ? work() : runWithin(span, signal, work);
}

async function runWithin<Result>(
  span: Span,
  signal: AbortSignal,
  work: (span: Span) => Result,
): Promise<Awaited<Result>> {
  span.failOn(signal);
  try {
    return await work(span);
  } catch (error) {
    if (error instanceof Postponement) span.end({ "coterie.outcome": "postponed" });
    else span.fail(error);
    throw error;
  } finally {
    span.end();
  }
}
