import { trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";

new NodeTracerProvider().register();

export default async () => {
  await null;
  return trace.getActiveSpan()?.spanContext().spanId;
};
