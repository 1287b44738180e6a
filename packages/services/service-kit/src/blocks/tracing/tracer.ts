// All copies of `@opentelemetry/api` 1.x in a process share the SDK through one global object, and this file reads the same object.
// Importing the API would slow down the start of each program, and a lazy import would miss the first call or escape a bundler.
import { describeError, errorText, withoutContext } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type * as otel from "@opentelemetry/api";
import { type TraceContext, validTraceContext } from "./trace-context.ts";

interface Sdk {
  readonly trace: otel.TracerProvider;
  readonly context: otel.ContextManager;
  readonly propagation: otel.TextMapPropagator;
}

export type SpanAttributes = Readonly<Record<string, string | number | undefined>>;

export interface SpanOptions {
  readonly kind?: "internal" | "server" | "client" | "producer" | "consumer";
  readonly attributes: SpanAttributes;
  /** A stored context that the span links to. */
  readonly link?: unknown;
  /** In milliseconds since 1970. Default: now. */
  readonly startedAt?: number;
}

/** Only the first call of `end` or `fail` counts. */
export interface Span {
  /** What another process needs to start a child of this span. */
  readonly context: TraceContext | undefined;
  /** Calls `act` with this span as the active one. */
  run<Result>(act: () => Result): Result;
  end(attributes?: SpanAttributes, at?: number): void;
  fail(thrown: unknown, attributes?: SpanAttributes, at?: number): void;
  /** Fails the span if the signal is aborted before its end. Work that ignores its signal may never end. */
  failOn(signal: AbortSignal): void;
}

/** No method throws an error of the SDK. A span is undefined if the SDK could not start it. */
export interface Tracer {
  readonly hasActiveSpan: boolean;
  readonly activeContext: TraceContext | undefined;
  /** Starts a child of the active span. */
  start(name: string, options: SpanOptions): Span | undefined;
  /** Starts a child of a stored or received context. If the context is missing or malformed, the span begins a trace. */
  startFrom(parent: unknown, name: string, options: SpanOptions): Span | undefined;
}

const sdkKey = Symbol.for("opentelemetry.js.api.1");
const spanKey = Symbol.for("OpenTelemetry Context Key SPAN");
const kinds = { internal: 0, server: 1, client: 2, producer: 3, consumer: 4 } as const;
const errorStatus = 2;

const getter: otel.TextMapGetter<TraceContext> = { keys: Object.keys, get: (from, name) => from[name] };
const setter: otel.TextMapSetter<Record<string, string>> = {
  set(to, name, value) {
    to[name] = value;
  },
};

/** Undefined unless an SDK is registered now. Write `activeTracer()?.start(…)`, so that the arguments cost nothing without one. */
export function activeTracer(): Tracer | undefined {
  const sdk = (globalThis as { [sdkKey]?: Partial<Sdk> })[sdkKey];
  return sdk?.trace && sdk.context && sdk.propagation ? new SdkTracer({ ...sdk } as Sdk) : undefined;
}

let hasWarned = false;

function safely<Result>(act: () => Result): Result | undefined {
  try {
    return act();
  } catch (error) {
    const text = `The OpenTelemetry SDK has thrown an error, so traces may be incomplete. The work goes on, and further errors are not reported: ${errorText(error)}`;
    if (!hasWarned) emitWarning(text);
    hasWarned = true;
    return undefined;
  }
}

const spanIn = (context: otel.Context): otel.Span | undefined => context.getValue(spanKey) as otel.Span;

function injected({ propagation }: Sdk, context: otel.Context): TraceContext | undefined {
  const headers = {};
  propagation.inject(context, headers, setter);
  return validTraceContext(headers);
}

class SdkTracer implements Tracer {
  readonly #sdk: Sdk;

  constructor(sdk: Sdk) {
    this.#sdk = sdk;
  }

  get hasActiveSpan(): boolean {
    return safely(() => spanIn(this.#sdk.context.active())) !== undefined;
  }

  get activeContext(): TraceContext | undefined {
    return this.hasActiveSpan ? safely(() => injected(this.#sdk, this.#sdk.context.active())) : undefined;
  }

  start(name: string, options: SpanOptions): Span | undefined {
    return safely(() => this.#start(this.#sdk.context.active(), name, options));
  }

  startFrom(parent: unknown, name: string, options: SpanOptions): Span | undefined {
    return safely(() => this.#start(this.#extracted(parent), name, options));
  }

  #extracted(stored: unknown): otel.Context {
    const { context, propagation } = this.#sdk;
    const root = withoutContext(() => context.active());
    const headers = validTraceContext(stored);
    return (headers && safely(() => propagation.extract(root, headers, getter))) ?? root;
  }

  #start(parent: otel.Context, name: string, { kind, attributes, link, startedAt }: SpanOptions): Span {
    const linked = link === undefined ? undefined : spanIn(this.#extracted(link));
    const options: otel.SpanOptions = {
      kind: kinds[kind ?? "internal"],
      attributes,
      ...(linked && { links: [{ context: linked.spanContext() }] }),
      ...(startedAt !== undefined && { startTime: new Date(startedAt) }),
    };
    const span = this.#sdk.trace.getTracer("coterie").startSpan(name, options, parent);
    return new SdkSpan(this.#sdk, span, parent.setValue(spanKey, span));
  }
}

class SdkSpan implements Span {
  readonly #sdk: Sdk;
  readonly #span: otel.Span;
  readonly #context: otel.Context;
  #hasEnded = false;

  constructor(sdk: Sdk, span: otel.Span, context: otel.Context) {
    this.#sdk = sdk;
    this.#span = span;
    this.#context = context;
  }

  get context(): TraceContext | undefined {
    return safely(() => injected(this.#sdk, this.#context));
  }

  /** `act` runs exactly once, whether the context manager throws before or after it. */
  run<Result>(act: () => Result): Result {
    let ending: { readonly value: Result } | { readonly thrown: unknown } | undefined;
    safely(() =>
      this.#sdk.context.with(this.#context, () => {
        try {
          ending = { value: act() };
        } catch (thrown) {
          ending = { thrown };
        }
      }),
    );
    if (ending === undefined) return act();
    if ("thrown" in ending) throw ending.thrown;
    return ending.value;
  }

  end(attributes?: SpanAttributes, at?: number): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    safely(() => {
      if (attributes) this.#span.setAttributes(attributes);
      this.#span.end(at === undefined ? undefined : new Date(at));
    });
  }

  fail(thrown: unknown, attributes?: SpanAttributes, at?: number): void {
    if (this.#hasEnded) return;
    const { name, message, code, stack } = describeError(thrown);
    safely(() => {
      const exception = { name, message, ...(stack !== undefined && { stack }) };
      this.#span.recordException(exception, at === undefined ? undefined : new Date(at));
      this.#span.setStatus({ code: errorStatus, message });
    });
    this.end({ ...attributes, "error.type": code ?? name }, at);
  }

  failOn(signal: AbortSignal): void {
    signal.addEventListener("abort", () => this.fail(signal.reason), { once: true });
  }
}
