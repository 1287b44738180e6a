import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { FOREIGN_HOST, hasFixedHost, readBody, refusalOf } from "@coterie/service-kit/page-server";
import type { Broker, MessageReport } from "../node/broker.ts";
import { pageHtml } from "./page-html.ts";

type Reply = readonly [status: number, type: string, text: string];

const requestBytesMax = 10_000;
/** The number of bytes that are shown of each message body. */
const textMax = 2_000;
const messagesMax = 100;

class RequestError extends Error {
  readonly status: number;
  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** Serves a page that shows the queues and manages their messages, the queues as JSON, and metrics for Prometheus. */
export async function showQueues(
  broker: Broker,
  port: number,
  address: string,
): Promise<{ readonly url: string; close(): void }> {
  const server = createServer(async (request, response) => {
    const [status, type, text] = await replyTo(broker, request).catch(errorReply);
    response.writeHead(status, { "content-type": type, "cache-control": "no-store" }).end(text);
  });
  server.listen(port, address);
  await once(server, "listening");
  const { port: given } = server.address() as { port: number };
  const host = address.includes(":") ? `[${address}]` : address;
  return {
    url: `http://${host}:${given}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

function errorReply(error: Error): Reply {
  return [error instanceof RequestError ? error.status : 409, "text/plain; charset=utf-8", error.message];
}

function json(value: unknown): Reply {
  const text = JSON.stringify(value, (_, item) => (typeof item === "bigint" ? String(item) : item));
  return [200, "application/json", text];
}

async function replyTo(broker: Broker, request: IncomingMessage): Promise<Reply> {
  const refusal = refusalOf(request);
  if (refusal) throw new RequestError(403, `${refusal.message}\n`);
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://page");
  const routes: Readonly<Record<string, Readonly<Record<string, () => Reply | Promise<Reply>>>>> = {
    "/": { GET: () => [200, "text/html; charset=utf-8", pageHtml] },
    "/queues": { GET: () => json(broker.queues()) },
    "/metrics": { GET: () => [200, "text/plain; version=0.0.4", metricsOf(broker)] },
    "/messages": {
      GET() {
        checkHost(request);
        const place = { vhost: searchParams.get("vhost") ?? "/", limit: messagesMax };
        return json(broker.messages(searchParams.get("queue") ?? "", place).map(shown));
      },
    },
    "/purge": {
      async POST() {
        const { vhost, queue } = await readRequest(request);
        return json({ messages: await broker.purge(queue, { vhost }) });
      },
    },
    "/move": {
      async POST() {
        const { vhost, queue, target } = await readRequest(request);
        return json({ messages: await broker.move(queue, target, { vhost }) });
      },
    },
  };
  const methods = Object.hasOwn(routes, pathname) ? routes[pathname]! : undefined;
  if (methods === undefined)
    throw new RequestError(404, `Not found. The paths are ${Object.keys(routes).join(", ")}.\n`);
  const { method = "" } = request;
  if (!Object.hasOwn(methods, method))
    throw new RequestError(405, `${pathname} accepts only ${Object.keys(methods)}.\n`);
  return methods[method]!();
}

/** Messages need no login, so they are protected from DNS rebinding on every interface, and not only on loopback. */
function checkHost(request: IncomingMessage): void {
  if (!hasFixedHost(request)) throw new RequestError(403, `${FOREIGN_HOST.message}\n`);
}

interface QueueRequest {
  readonly vhost: string;
  readonly queue: string;
  readonly target: string;
}

async function readRequest(request: IncomingMessage): Promise<QueueRequest> {
  checkHost(request);
  if (!request.headers["content-type"]?.startsWith("application/json"))
    throw new RequestError(415, "Send JSON, with its content-type.\n");
  const body = await readBody(request, requestBytesMax);
  if (body === undefined) throw new RequestError(413, "The request is too long.\n");
  try {
    const { vhost = "/", queue, target = "" } = JSON.parse(body.toString());
    if ([vhost, queue, target].every((name) => typeof name === "string")) return { vhost, queue, target };
  } catch {}
  throw new RequestError(400, 'Send {"queue": NAME}, with "target" to move, and "vhost" if it is not /.\n');
}

/** A message as JSON. `text` is null if the body is not text. */
function shown({ body, ...message }: MessageReport): object {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let text: string | null = null;
  try {
    // With `stream`, an incomplete character at the end is omitted.
    text = decoder.decode(body.subarray(0, textMax), { stream: true });
  } catch {}
  return { ...message, bytes: body.length, text };
}

function metricsOf(broker: Broker): string {
  return Object.entries(broker.metrics())
    .map(([name, value]) => `coterie_broker_${name} ${value}\n`)
    .join("");
}
