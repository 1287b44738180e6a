/**
 * An event in the output of a task or workflow. To resume behind an event, pass its `cursor` as `after`.
 * - `chunk`: a value that the handler has written.
 * - `restart`: a retry starts the output again. Discard the chunks so far.
 * - `gap`: the stream has exceeded its limit, and chunks were dropped here.
 */
export type StreamEvent<Chunk = unknown> =
  | { readonly type: "chunk"; readonly value: Chunk; readonly cursor: string }
  | { readonly type: "restart"; readonly attempt: number; readonly cursor: string }
  | { readonly type: "gap"; readonly cursor: string };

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

/**
 * Turns a stream into a response with server-sent events. Each message has one event as JSON, and its cursor as the id, so an
 * `EventSource` resumes with the header `Last-Event-ID`. The last message is `{ "type": "end" }`. If reading fails, the response
 * breaks off without that message. If the browser disconnects, the iterator's `return` is called.
 */
export function eventStream(events: AsyncIterable<SentEvent>): Response {
  const iterator = events[Symbol.asyncIterator]();
  const encoder = new TextEncoder();
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>({
    // Servers send the headers together with the first bytes, and the first event may take long.
    start: (controller) => controller.enqueue(encoder.encode(":\n\n")),
    async pull(controller) {
      const { done, value } = await iterator.next();
      if (isCancelled) return;
      if (done) {
        controller.enqueue(encoder.encode('data: {"type":"end"}\n\n'));
        return controller.close();
      }
      try {
        controller.enqueue(encoder.encode(`id: ${value.cursor}\ndata: ${JSON.stringify(value)}\n\n`));
      } catch (error) {
        await iterator.return?.();
        throw error;
      }
    },
    cancel() {
      isCancelled = true;
      // The `return` of a generator waits for its next event.
      iterator.return?.().catch(() => {});
    },
  });
  return new Response(body, { headers });
}

/**
 * An iterable whose reader can leave at any time. A plain generator that waits for its next event would ignore `return` until that
 * event arrives. Here, `return` aborts the signal that `read` gets. Each iteration calls `read` again.
 */
export function abortableStream<Event>(
  read: (signal: AbortSignal) => AsyncIterable<Event>,
  signal?: AbortSignal,
): AsyncIterable<Event> {
  return {
    [Symbol.asyncIterator]() {
      const left = new AbortController();
      const events = read(signal ? AbortSignal.any([signal, left.signal]) : left.signal);
      const iterator = events[Symbol.asyncIterator]();
      const end = { done: true, value: undefined } as const;
      return {
        next: () => iterator.next().catch((error) => (left.signal.aborted ? end : Promise.reject(error))),
        async return() {
          left.abort();
          await iterator.return?.();
          return end;
        },
      };
    },
  };
}
