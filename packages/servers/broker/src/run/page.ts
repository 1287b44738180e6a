import type { IncomingMessage, RequestListener } from "node:http";
import type { ConsoleOptions } from "@coterie/console";
import { FOREIGN_HOST, hasFixedHost, readBody, refusalOf } from "@coterie/node-kit/web-server";
import { parseExactJson } from "@coterie/options";
import { decodeBody } from "@coterie/service-kit/internal/http-api";
import { authorizeLocal } from "@coterie/service-kit/internal/node";
import { HttpError } from "../management/http-error.ts";
import type { Broker, MessageReport } from "../node/broker.ts";
import { metricsTextOf, metricsType } from "../node/metrics-text.ts";
import { brokerPanels } from "../panels.ts";

type Reply = readonly [status: number, type: string, text: string];

const requestBytesMax = 10_000;
/** The number of bytes that are shown of each message body. */
const textMax = 2_000;
const messagesMax = 100;

const refusal = (status: number, text: string): HttpError => new HttpError(status, "", text);

export async function consoleOf(
  broker: Broker,
  authorize: ConsoleOptions["authorize"] = authorizeLocal,
): Promise<RequestListener> {
  const { createConsole } = await import("@coterie/console");
  return createConsole({ title: "Broker", panels: brokerPanels(broker), authorize });
}

/** Serves the console, which opens with the queues, and routes for scripts and for Prometheus. */
export async function queuePages(broker: Broker): Promise<RequestListener> {
  // The other routes give the same rights to the same callers, including a proxy.
  const pages = await consoleOf(broker, (request) =>
    hasFixedHost(request as IncomingMessage) ? "write" : undefined,
  );
  return async (request, response) => {
    if (request.url === "/") request.url = "/?panel=Broker+queues";
    if (request.url?.startsWith("/?") && !refusalOf(request)) return pages(request, response);
    const [status, type, text] = await replyTo(broker, request).catch(errorReply);
    response.writeHead(status, { "content-type": type, "cache-control": "no-store" }).end(text);
  };
}

function errorReply(error: Error): Reply {
  return [error instanceof HttpError ? error.status : 409, "text/plain; charset=utf-8", error.message];
}

function json(value: unknown): Reply {
  const text = JSON.stringify(value, (_, item) => (typeof item === "bigint" ? String(item) : item));
  return [200, "application/json", text];
}

async function replyTo(broker: Broker, request: IncomingMessage): Promise<Reply> {
  const foreign = refusalOf(request);
  if (foreign) throw refusal(403, `${foreign.message}\n`);
  const { pathname, searchParams } = new URL(request.url ?? "/", "http://page");
  const routes: Readonly<Record<string, Readonly<Record<string, () => Reply | Promise<Reply>>>>> = {
    "/queues": { GET: () => json(broker.queues()) },
    "/metrics": { GET: () => [200, metricsType, metricsTextOf(broker)] },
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
    throw refusal(404, `Not found. The paths are /, ${Object.keys(routes).join(", ")}.\n`);
  const { method = "" } = request;
  if (!Object.hasOwn(methods, method))
    throw refusal(405, `${pathname} accepts only ${Object.keys(methods)}.\n`);
  return methods[method]!();
}

/** Messages need no login, so they are protected from DNS rebinding on every interface, and not only on loopback. */
function checkHost(request: IncomingMessage): void {
  if (!hasFixedHost(request)) throw refusal(403, `${FOREIGN_HOST.message}\n`);
}

interface QueueRequest {
  readonly vhost: string;
  readonly queue: string;
  readonly target: string;
}

async function readRequest(request: IncomingMessage): Promise<QueueRequest> {
  checkHost(request);
  if (!request.headers["content-type"]?.startsWith("application/json"))
    throw refusal(415, "Send JSON, with its content-type.\n");
  const body = await readBody(request, requestBytesMax);
  if (body === undefined) throw refusal(413, "The request is too long.\n");
  try {
    const { vhost = "/", queue, target = "" } = parseExactJson(decodeBody(body)) as QueueRequest;
    if ([vhost, queue, target].every((name) => typeof name === "string")) return { vhost, queue, target };
  } catch {}
  throw refusal(400, 'Send {"queue": NAME}, with "target" to move, and "vhost" if it is not /.\n');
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
