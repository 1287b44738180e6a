import type { IncomingMessage, ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { activeTracer, type TraceContext, traceIdIn, validTraceContext } from "@coterie/service-kit/internal";
import {
  type ApiAnswer,
  answerSafely,
  bodyBytesMax,
  checkUtf8,
  demandBody,
  json,
  nodeBody,
  Problem,
  sendAnswer,
  wellFormed,
} from "@coterie/service-kit/internal/http-api";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import { tokenOf } from "./credential.ts";

/** A request without its body, in a form that a client can pass on to its node. */
export interface HttpHead {
  readonly method: string;
  /** What follows `/coterie/v1`, with the query. */
  readonly target: string;
  readonly headers: Readonly<Partial<Record<(typeof headerNames)[number], string>>>;
  /** Undefined for a local program that has sent none to `serve` on loopback. */
  readonly token: string | undefined;
  /** The span of the server's instrumentation, or else that of the request's headers. */
  readonly trace?: TraceContext | undefined;
}

export interface HttpCall extends HttpHead {
  /** The most bytes that the body may have. */
  readonly bodyBytes: number;
  readonly body: () => Promise<Uint8Array>;
  readonly signal: AbortSignal;
  /** Aborted when the request should wait for no more news. */
  readonly closing?: AbortSignal | undefined;
}

export type HttpService = (call: HttpCall) => Promise<ApiAnswer>;

/** An answer with this header is a part of a stream. The request for the next part sends the header's value back. */
export const nextPartHeader = "coterie-next-part";
/** A client gives each request that it passes on its own id, so that a node recognizes the request when it comes again. */
export const requestIdHeader = "coterie-request-id";
export const headerNames = [
  "if-match",
  "if-none-match",
  "idempotency-key",
  "last-event-id",
  "coterie-next-part",
] as const;
export const descriptionPath = "/openapi.json";

/** Passes on other errors. */
export function unauthorized(error: unknown): ApiAnswer {
  if (!(error instanceof AccessDeniedError)) throw error;
  return json(new Problem(401, error.code, error.message), { "www-authenticate": "Bearer" }, 401);
}

/** A body that `express.json()` has parsed still has its meaning. Only the value of a key needs its exact bytes. */
async function bodyOf(
  request: IncomingMessage & { readonly body?: unknown },
  target: string,
): Promise<Uint8Array> {
  const { body, readableDidRead, headers } = request;
  const isJson = /^application\/(.+\+)?json\b/i.test(headers["content-type"] ?? "");
  if (target.startsWith("/kv/")) return nodeBody(request);
  if (readableDidRead && isJson && body !== undefined && !(body instanceof Uint8Array))
    return encodedAgain(body);
  const bytes = await nodeBody(request);
  wellFormed(() => checkUtf8(bytes, headers["content-type"]));
  return bytes;
}

/** Throws `Problem` if the middleware may have changed a number. */
function encodedAgain(body: unknown): Uint8Array {
  const checked = (_: string, value: unknown): unknown => {
    if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    throw new Problem(
      400,
      "BODY_PARSED",
      `The server's JSON parser may have rounded the number ${value}. Send it as a string, or mount Coterie's handler before the parser.`,
    );
  };
  try {
    const bytes = Buffer.from(JSON.stringify(body, checked));
    return demandBody(bytes.length > bodyBytesMax ? undefined : bytes);
  } catch (error) {
    throw error instanceof RangeError
      ? new Problem(400, "MALFORMED_REQUEST", "The body is nested too deeply.")
      : error;
  }
}

async function answer(
  request: IncomingMessage,
  target: string,
  signal: AbortSignal,
  service: HttpService,
): Promise<ApiAnswer> {
  const [path] = target.split("?");
  if (path === "/connect") {
    const advice =
      "This path needs a WebSocket. Let the proxy pass on WebSockets, and let the server call cluster.upgrade.";
    return json(
      new Problem(426, "UPGRADE_REQUIRED", advice),
      { upgrade: "websocket", "coterie-error": advice },
      426,
    );
  }
  const { method = "GET", headers: all } = request;
  const token = path === descriptionPath ? undefined : tokenOf(request);
  // Node.js would join the values, and so make a new key. The requests of some adapters lack `headersDistinct`.
  if ((request.headersDistinct?.["idempotency-key"]?.length ?? 0) > 1)
    throw new Problem(400, "MALFORMED_REQUEST", "Send the header Idempotency-Key only once.");
  const headers = Object.fromEntries(headerNames.map((name) => [name, all[name]]));
  const declared = all["transfer-encoding"] ? bodyBytesMax : Number(all["content-length"]) || 0;
  const bodyBytes = Math.min(declared, bodyBytesMax);
  const { traceparent, tracestate, baggage } = all;
  const trace =
    activeTracer()?.activeContext ??
    (traceIdIn(all) && validTraceContext({ traceparent, tracestate, baggage }));
  const call = {
    method,
    target,
    headers,
    token,
    trace,
    bodyBytes,
    body: () => bodyOf(request, target),
    signal,
  };
  const first = await service(call);
  const { [nextPartHeader]: next, ...others } = first.headers;
  return next === undefined ? first : { ...first, headers: others, body: partsOf(first, call, service) };
}

/** Each part is a request of its own. So a client can pass it on, and the token's limits and its revocation apply to the stream. */
async function* partsOf(first: ApiAnswer, call: HttpCall, service: HttpService): AsyncIterable<Uint8Array> {
  const empty = { bodyBytes: 0, body: async () => new Uint8Array() };
  for (let part = first; ;) {
    yield Buffer.from(part.body as string);
    const next = part.headers[nextPartHeader];
    if (next === undefined) return;
    const ask = (): Promise<ApiAnswer> => service({ ...call, ...empty, headers: { [nextPartHeader]: next } });
    for (part = await ask(); part.status === 429; part = await ask())
      await sleep(1_000 * Number(part.headers["retry-after"]), undefined, { signal: call.signal });
    if (part.status !== 200) throw new Error(`The stream has broken off with status ${part.status}.`);
  }
}

/** Answers one request of a server from `node:http`. */
export async function exchange(
  request: IncomingMessage,
  response: ServerResponse,
  target: string,
  closing: AbortSignal,
  service: HttpService,
): Promise<void> {
  if (response.destroyed) return;
  const disconnected = new AbortController();
  response.once("close", () => response.writableEnded || disconnected.abort());
  const unlessLate: HttpService = async (call) => {
    if (!closing.aborted) return service({ ...call, closing });
    // The last part of a stream must leave before its connection is cut.
    if (response.headersSent) await sleep(0);
    throw closing.reason;
  };
  const answering = answer(request, target, disconnected.signal, unlessLate).catch(unauthorized);
  const answered = await answerSafely(request.method ?? "GET", answering);
  // The server's own time limit may have answered.
  if (response.headersSent) return;
  // The caller's next request could meet the end of this connection, and would have an unknown outcome.
  if (closing.aborted && request.httpVersionMajor === 1) response.setHeader("connection", "close");
  await sendAnswer(request, response, answered);
}
