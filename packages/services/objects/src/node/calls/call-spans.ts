// The spans of calls to objects, by OpenTelemetry's conventions for RPC.
import {
  activeTracer,
  type Span,
  type SpanAttributes,
  type TraceContext,
  traceOption,
} from "@coterie/service-kit/internal";
import type { Request } from "../../core/calls/messages.ts";
import { errorOf, isFailure, type Outcome } from "../../core/calls/outcome.ts";
import { connectMethod, disconnectMethod } from "../../core/connections.ts";
import { runAttributes } from "../../core/runtime.ts";

type Called = Pick<Request, "type" | "name" | "method">;

export interface CallTrace {
  readonly span?: Span | undefined;
  /** What the request carries. */
  readonly context: TraceContext | undefined;
}

const starts: readonly string[] = ["start", "_startChild", "_restartChild"];

function attributesOf({ type, name, method }: Called): SpanAttributes {
  return { "rpc.system.name": "coterie", "rpc.method": `${type}/${method}`, "coterie.object.name": name };
}

/** Only the start of a run begins a trace. Other calls are too frequent for that, and have a span only within a trace. */
export function traceCall(
  type: string,
  name: string,
  method: string,
  options: object,
  isWorkflow: boolean,
): CallTrace | undefined {
  const tracer = activeTracer();
  const parent = traceOption(options) || undefined;
  if (tracer === undefined) return parent && { context: parent };
  const isStart = isWorkflow && starts.includes(method);
  const isInternal = isWorkflow
    ? method.startsWith("_")
    : method === connectMethod || method === disconnectMethod;
  if (!isStart && (isInternal || !(parent || tracer.hasActiveSpan))) return parent && { context: parent };
  const [title, settings] = isStart
    ? [`start ${type}`, { kind: "producer", attributes: runAttributes({ type, name }) } as const]
    : [`${type}/${method}`, { kind: "client", attributes: attributesOf({ type, name, method }) } as const];
  const span = parent ? tracer.startFrom(parent, title, settings) : tracer.start(title, settings);
  return { span, context: span?.context ?? parent };
}

/** Starts the span of one run of a method. */
export function startMethod(request: Request | undefined): Span | undefined {
  if (request?.trace === undefined) return undefined;
  const { trace, type, method } = request;
  return activeTracer()?.startFrom(trace, `${type}/${method}`, {
    kind: "server",
    attributes: attributesOf(request),
  });
}

export function endWithOutcome(span: Span, outcome: Outcome): void {
  if (isFailure(outcome)) span.fail(errorOf(outcome));
  else span.end();
}

export function endWithCall(span: Span, ended: Promise<Outcome>): void {
  ended.then((outcome) => endWithOutcome(span, outcome)).catch((error: unknown) => span.fail(error));
}
