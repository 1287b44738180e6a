import { systemClock } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { clockOf, isNotFound, streamStatuses } from "./output-stream.ts";

interface SentEvent {
  readonly type: string;
  readonly cursor: string;
}

const headers = {
  "content-type": "text/event-stream",
  "cache-control": "no-cache, no-transform",
  // Otherwise, nginx holds the events back.
  "x-accel-buffering": "no",
};

/** Proxies close a connection that has been silent for 30 or 60 seconds. */
export const keepAliveMs = 15_000;
const comment = ":\n\n";
/** Takes the place of the status 404: an `EventSource` that is not closed waits a day before it reconnects. */
const stayAway = "retry: 86400000\n\n";

/** The last message. It has only the status, because an error's text may contain secrets. */
export function endMessage(returned: unknown): string {
  const status = streamStatuses.find((one) => one === returned);
  return `${status === "unknown" ? stayAway : ""}data: ${JSON.stringify({ type: "end", status })}\n\n`;
}

const withBigInts = (_: string, value: unknown): unknown =>
  typeof value === "bigint" ? String(value) : value;

/** A new connection would fail in the same way if there is no such job or run, or the cursor is not one of its own. */
function endIfUnknown(error: unknown): IteratorReturnResult<"unknown"> {
  if (isNotFound(error) || (error as Error | undefined)?.name === "OptionError")
    return { done: true, value: "unknown" };
  throw error;
}

/**
 * Turns a stream into a response with server-sent events. Each message has one event as JSON, and its cursor as the id, so an
 * `EventSource` resumes with the header `Last-Event-ID`. The last message is `{ "type": "end", "status": … }`, with the
 * `StreamStatus` that the iterator returns. It is `unknown` if the job, run or cursor does not exist. After other errors, the
 * response breaks off without that message. An idle connection gets a comment every 15 seconds. If the browser disconnects, the
 * iterator's `return` is called.
 */
export function eventStream(events: AsyncIterable<SentEvent>): Response {
  const iterator = events[Symbol.asyncIterator]();
  const clock = clockOf(events) ?? systemClock({ keepAlive: false });
  const encoder = new TextEncoder();
  let isCancelled = false;
  let cancelTimer: Cancel | undefined;
  const body = new ReadableStream<Uint8Array>({
    // Servers send the headers together with the first bytes, and the first event may take long.
    start: (controller) => controller.enqueue(encoder.encode(comment)),
    async pull(controller) {
      const send = (text: string): void => controller.enqueue(encoder.encode(text));
      const next = Promise.resolve(iterator.next()).catch(endIfUnknown);
      const keepAlive = (): void => {
        cancelTimer = clock.wake(clock.now() + keepAliveMs, () => {
          if (controller.desiredSize! > 0) send(comment);
          keepAlive();
        });
      };
      keepAlive();
      const { done, value } = await next.finally(() => cancelTimer?.());
      if (isCancelled) return;
      if (done) {
        send(endMessage(value));
        return controller.close();
      }
      try {
        send(`id: ${value.cursor}\ndata: ${JSON.stringify(value, withBigInts)}\n\n`);
      } catch (error) {
        await iterator.return?.();
        throw error;
      }
    },
    cancel() {
      isCancelled = true;
      cancelTimer?.();
      // The `return` of a generator waits for its next event.
      iterator.return?.().catch(() => {});
    },
  });
  return new Response(body, { headers });
}
