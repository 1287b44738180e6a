import { addAbortListener } from "node:events";
import type { Clock } from "@coterie/ports";
import { endMessage, keepAliveMs, type OutputStream } from "@coterie/service-kit/internal";
import type { ApiAnswer, ApiRequest } from "@coterie/service-kit/internal/http-api";
import { nextPartHeader } from "../exchange.ts";
import { plain } from "./values.ts";

/** The first part ends early, because the headers go with it. */
const firstMs = 100;
/** A part ends this long after its first event, or at this size. */
const collectMs = 5;
const partBytes = 262_144;

const headers = {
  "content-type": "text/event-stream",
  "cache-control": "no-store, no-transform",
  // Otherwise, nginx holds the events back.
  "x-accel-buffering": "no",
};

type Read = (options: {
  readonly after: string | undefined;
  readonly signal: AbortSignal;
}) => OutputStream<{ readonly cursor: string }>;

/** One part of the stream of a job or a run, as server-sent events. `exchange` joins the parts. */
export async function streamPart(
  read: Read,
  clock: Clock,
  { header, query, disconnected, waitEnded = disconnected }: ApiRequest,
): Promise<ApiAnswer> {
  const continued = header(nextPartHeader);
  let after = continued ?? header("last-event-id") ?? query.after ?? "";
  const over = new AbortController();
  const endIn = (ms: number): (() => void) => clock.wake(clock.now() + ms, () => over.abort());
  const listener = addAbortListener(waitEnded, () => over.abort());
  const timers = [endIn(continued === undefined ? firstMs : keepAliveMs)];
  let body = "";
  try {
    const stream = read({ after: after || undefined, signal: over.signal });
    for await (const event of stream) {
      if (body === "") timers.push(endIn(collectMs));
      after = event.cursor;
      body += `id: ${after}\ndata: ${JSON.stringify(plain(event))}\n\n`;
      if (body.length >= partBytes) over.abort();
    }
    return { status: 200, headers, body: body + endMessage(stream.status) };
  } catch (error) {
    disconnected.throwIfAborted();
    if (!over.signal.aborted) throw error;
    return { status: 200, headers: { ...headers, [nextPartHeader]: after }, body: body || ":\n\n" };
  } finally {
    for (const cancel of timers) cancel();
    listener[Symbol.dispose]();
  }
}
