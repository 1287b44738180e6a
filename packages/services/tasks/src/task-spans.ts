// The spans of jobs, by OpenTelemetry's conventions for messaging.
import type { Delivery } from "@coterie/queue";
import {
  activeTracer,
  type Span,
  type SpanAttributes,
  type TraceContext,
} from "@coterie/service-kit/internal";
import type { TaskMessage } from "./stored-tasks.ts";

function attributesOf(operation: "send" | "process", name: string | undefined): SpanAttributes {
  return {
    "messaging.system": "coterie",
    "messaging.operation.name": operation,
    "messaging.operation.type": operation,
    "messaging.destination.name": name,
  };
}

/**
 * Starts the span of a call that adds jobs. `name` is undefined if they have different names. Without a `parent`, the span is a
 * child of the active one. With null, it begins a trace.
 */
export function startSend(
  name: string | undefined,
  parent: TraceContext | null | undefined,
  count?: number,
): Span | undefined {
  const tracer = activeTracer();
  if (tracer === undefined) return undefined;
  const title = typeof name === "string" ? `send ${name}` : "send";
  const attributes = { ...attributesOf("send", name), "messaging.batch.message_count": count };
  const options = { kind: "producer", attributes } as const;
  return parent === undefined ? tracer.start(title, options) : tracer.startFrom(parent, title, options);
}

/** Ends the span when the jobs are stored. A number is the id of the only job. */
export function endSend<Result>(span: Span | undefined, stored: Promise<Result>): Promise<Result> {
  if (span === undefined) return stored;
  stored.then(
    (id) => span.end(typeof id === "number" ? { "messaging.message.id": String(id) } : undefined),
    (error: unknown) => span.fail(error),
  );
  return stored;
}

/** Fails the span if `act` fails before the span has ended. */
export function failWith<Result>(span: Span | undefined, act: () => Promise<Result>): Promise<Result> {
  if (span === undefined) return act();
  const result = (async () => act())();
  result.catch((error: unknown) => span.fail(error));
  return result;
}

/** Starts the span of one attempt. Its parent is the span that has added the job, which has ended even if an attempt was killed. */
export function startProcess({ queue, id, attempt, body }: Delivery<TaskMessage<unknown>>): Span | undefined {
  return activeTracer()?.startFrom(body?.trace, `process ${queue}`, {
    kind: "consumer",
    link: body?.trace,
    attributes: {
      ...attributesOf("process", queue),
      "messaging.message.id": String(id),
      "coterie.attempt": attempt,
    },
  });
}

export function withTrace<Input>(
  body: TaskMessage<Input>,
  trace: TraceContext | undefined,
): TaskMessage<Input> {
  return trace === undefined ? body : { ...body, trace };
}
