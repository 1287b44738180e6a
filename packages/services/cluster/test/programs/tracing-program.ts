// The processes of tracing-processes.test.ts. Each prints its spans as lines of JSON.
import { writeSync } from "node:fs";
import { createServer } from "node:http";
import { SpanKind, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { connect, defineWorkflow } from "../../src/client/index.ts";

const [role, url] = process.argv.slice(2);
const say = (value) => writeSync(1, `${JSON.stringify(value)}\n`);
const onEnd = (span) => {
  const { traceId, spanId } = span.spanContext();
  say({ role, name: span.name, traceId, spanId, parent: span.parentSpanContext?.spanId });
};
new NodeTracerProvider({ spanProcessors: [{ onStart() {}, onEnd }] }).register();
const tracer = trace.getTracer("shop");

const order = defineWorkflow({
  recoveryMs: 100,
  async run(run) {
    await run.step("charge", () => {});
    await run.step("ship", async ({ attempt }) => {
      if (attempt === 1) await new Promise(() => say({ isShipping: true }));
      tracer.startSpan("call the carrier").end();
    });
  },
});

const cluster = await connect({ url });
const tasks = await cluster.tasks();
if (role === "web") {
  const server = createServer((_, response) =>
    tracer.startActiveSpan("POST /orders", { kind: SpanKind.SERVER }, async (span) => {
      await tasks.add("checkout", null);
      span.end();
      response.end();
    }),
  ).listen(0, "127.0.0.1", () => say({ port: server.address().port }));
} else if (role === "jobs") {
  const objects = await cluster.objects({ order }, { runs: false });
  await tasks.work("checkout", () => objects.get("order", "o1").start());
} else await cluster.objects({ order }, { leaseMs: 1_000 });
