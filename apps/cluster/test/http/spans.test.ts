import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import test from "ava";
import { createServer } from "../../src/http/server.ts";
import { LocalStore } from "../support/local-store.ts";

test("the span of a request belongs to its caller's trace, and contains a span for the store", async (t) => {
  const exporter = new InMemorySpanExporter();
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] });
  provider.register();
  const store = new LocalStore();
  const server = createServer(store, { cluster: "test" });
  const traceId = "0af7651916cd43dd8448eb211c80319c";
  const headers = { traceparent: `00-${traceId}-b7ad6b7169203331-01` };
  await server.inject({ method: "PUT", url: "/kv/a", headers, body: "1" });
  store.failure = new Error("the disk said no");
  await server.inject({ url: "/kv/a" });
  await server.close();
  const [write, put, read, get] = exporter.getFinishedSpans();
  t.deepEqual([write!.name, put!.name, read!.name, get!.name], ["write", "PUT /kv/*", "read", "GET /kv/*"]);
  t.is(put!.spanContext().traceId, traceId);
  t.is(write!.parentSpanContext?.spanId, put!.spanContext().spanId);
  t.like(write!.attributes, { "coterie.node": "n1", "coterie.leader": "n1" });
  t.is(put!.attributes["http.response.status_code"], 200);
  t.is(read!.status.message, "the disk said no");
  t.not(get!.spanContext().traceId, traceId);
});
