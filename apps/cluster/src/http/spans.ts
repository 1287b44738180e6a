import { decorated } from "@coterie/node-kit/internal";
import {
  type Attributes,
  context,
  propagation,
  type Span,
  SpanKind,
  SpanStatusCode,
  type Tracer,
  trace,
} from "@opentelemetry/api";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { ReplicatedStore } from "../node/replicated-store.ts";

/** Gets the tracer for each span, because a tracer created before the SDK was loaded would record nothing. */
const tracer = (): Tracer => trace.getTracer("coterie");

/**
 * Records an OpenTelemetry span for each request, as part of the client's trace. If the SDK was not loaded with `node
 * --import`, nothing is recorded, at almost no cost.
 */
export function traceRequests(server: FastifyInstance): void {
  const spans = new WeakMap<FastifyRequest, Span>();
  server.addHook("onRequest", (request, _reply, done) => {
    const { url = "unknown" } = request.routeOptions;
    const caller = propagation.extract(context.active(), request.headers);
    const attributes = { "http.request.method": request.method, "http.route": url };
    const span = tracer().startSpan(
      `${request.method} ${url}`,
      { kind: SpanKind.SERVER, attributes },
      caller,
    );
    spans.set(request, span);
    context.with(trace.setSpan(caller, span), done);
  });
  server.addHook("onResponse", (request, { statusCode }, done) => {
    const span = spans.get(request);
    span?.setAttribute("http.response.status_code", statusCode);
    if (statusCode >= 500) span?.setStatus({ code: SpanStatusCode.ERROR });
    span?.end();
    done();
  });
}

/** Records a span for each read and write of a store. It shows how long the request waited for the cluster, and the leader. */
export function traceStore(store: ReplicatedStore): ReplicatedStore {
  const traced = <Answer>(name: string, act: () => Promise<Answer>): Promise<Answer> =>
    tracer().startActiveSpan(name, async (span) => {
      try {
        return await act();
      } catch (error) {
        span.setStatus({ code: SpanStatusCode.ERROR, message: (error as Error).message });
        throw error;
      } finally {
        if (span.isRecording()) span.setAttributes(attributesOf(store));
        span.end();
      }
    });
  return decorated<ReplicatedStore>(store, {
    execute: (command, wait) => traced("write", () => store.execute(command, wait)),
    read: (key, consistency, wait) => traced("read", () => store.read(key, consistency, wait)),
  });
}

function attributesOf(store: ReplicatedStore): Attributes {
  const { id, leader, term } = store.status();
  return { "coterie.node": id, "coterie.leader": leader, "coterie.term": term };
}
