import { addAbortListener } from "node:events";
import { errorText } from "@coterie/node-kit";
import { type ApiAnswer, Problem } from "@coterie/service-kit/internal/http-api";
import { type Link, RequestMemory } from "@coterie/service-kit/internal/remote";
import { requestMemoryBytes } from "../heap.ts";
import { HttpBudget } from "./budget.ts";
import { exchange, type HttpCall, type HttpService, requestIdHeader } from "./exchange.ts";
import { type HttpHandler, httpHandler } from "./handler.ts";
import type { OpenRequests } from "./open-requests.ts";
import { isRepeatable, waitOf } from "./waits.ts";

/** Longer than the longest `timeoutMs` and `waitMs` together. */
const forwardMs = 150_000;
const reconnectMs = 10_000;

/** Lets a client's node answer. The node checks each request's own token, so the client's token adds no rights. */
export function forwardingHandler(link: Link, requests: OpenRequests): HttpHandler {
  const service = forwardTo(link);
  return httpHandler((request, response, target) =>
    requests.add(exchange(request, response, target, requests.closing, service)),
  );
}

function forwardTo(link: Link): HttpService {
  const memory = new RequestMemory(requestMemoryBytes()).shareOf("HTTP");
  const budget = new HttpBudget(link.clock, { callsPerSecond: Infinity, bytesPerSecond: Infinity }, memory);
  let count = 0;
  return (call) =>
    budget.spend(call, async ({ body, bodyBytes: _, signal, closing: _closing, ...head }) => {
      const isChange = head.method !== "GET";
      const id = `${link.id}/${++count}`;
      // With a key, the link may send the request again after a failover.
      const takesKey = isChange && isRepeatable(head);
      const hasId = new URLSearchParams(head.target.replace(/^[^?]*/, "")).has("id");
      const key = head.headers["idempotency-key"] ?? (takesKey && !hasId ? id : undefined);
      const headers = { ...head.headers, "idempotency-key": key, [requestIdHeader]: id };
      const sent = { ...head, headers, body: await body() };
      // Otherwise the request would wait much longer for a node that is down.
      await link.call("ping", null, { signal, timeoutMs: reconnectMs }).catch((error: unknown) => {
        throw new Problem(503, "STORE_UNAVAILABLE", errorText(error), { mayHaveHappened: false });
      });
      const options = { timeoutMs: forwardMs, isPoll: true, isChange, isOnce: isChange && !takesKey };
      const connections = link.metrics().connections_total;
      const answer = await untilClosing(call, (target, signal) =>
        link.call<ApiAnswer>("http.request", { ...sent, target }, { ...options, signal }),
      );
      const mayBeRepeated = takesKey && link.metrics().connections_total !== connections;
      if (!(mayBeRepeated && hidesFirstOutcome(answer))) return answer;
      const message =
        "The connection to a node has ended before its answer, and the next node could not serve the request.";
      throw new Problem(503, "STORE_UNAVAILABLE", message, { mayHaveHappened: true });
    });
}

/** A node that refuses a repeated change, or no longer has its job, does not know what the first one has done. */
const hidesFirstOutcome = ({ status }: ApiAnswer): boolean => [404, 429, 503].includes(status);

/** Ends a request's wait when this client closes. A request with `waitMs` is sent again without it, to get the current status. */
async function untilClosing(
  { method, target, signal, closing }: HttpCall,
  send: (target: string, signal: AbortSignal) => Promise<ApiAnswer>,
): Promise<ApiAnswer> {
  const wait = waitOf({ method, target });
  if (!closing || wait === undefined) return send(target, signal);
  const waiting = new AbortController();
  const listeners = [signal, closing].map((one) => addAbortListener(one, () => waiting.abort(one.reason)));
  try {
    return await send(target, waiting.signal);
  } catch (error) {
    if (wait !== "result" || error !== closing.reason) throw error;
  } finally {
    for (const listener of listeners) listener[Symbol.dispose]();
  }
  const answer = await send(target.replace(/(?<=[?&]waitMs=)[^&]*/, "0"), signal).catch(() => undefined);
  if (
    answer &&
    answer.status < 500 &&
    (method === "GET" ? answer.status !== 429 : !hidesFirstOutcome(answer))
  )
    return answer;
  throw new Problem(503, "STORE_UNAVAILABLE", errorText(closing.reason), {
    mayHaveHappened: method !== "GET",
  });
}
