import type { Clock } from "@coterie/ports";

/**
 * An event in the output of a job or run. To resume behind an event, pass its `cursor` as `after`.
 * - `chunk`: a value that the handler has written.
 * - `restart`: a retry starts the output again. Discard the chunks so far.
 * - `gap`: the stream has exceeded its limit, and chunks were dropped here.
 */
export type StreamEvent<Chunk = unknown> =
  | { readonly type: "chunk"; readonly value: Chunk; readonly cursor: string }
  | { readonly type: "restart"; readonly attempt: number; readonly cursor: string }
  | { readonly type: "gap"; readonly cursor: string };

export const streamStatuses = [
  "completed",
  "failed",
  "cancelled",
  "expired",
  "superseded",
  "unknown",
] as const;

/** How a job or run has ended. `superseded`: a later job has replaced it. `unknown`: it does not exist, or was not kept. */
export type StreamStatus = (typeof streamStatuses)[number];

/** The events of a job or run, until it has ended in any way. */
export interface OutputStream<Event = StreamEvent> extends AsyncIterable<Event> {
  /** Undefined until a loop has reached the end. The iterator also returns it. */
  readonly status?: StreamStatus | undefined;
}

const clocks: WeakMap<object, Clock> = new WeakMap();

/** The clock of the host that reads the stream. A user's own iterable has none. */
export const clockOf = (stream: object): Clock | undefined => clocks.get(stream);

const notFoundCodes: readonly unknown[] = ["TASK_NOT_FOUND", "WORKFLOW_NOT_FOUND", "QUEUE_NO_MESSAGE"];

export const isNotFound = (error: unknown): boolean =>
  notFoundCodes.includes((error as { readonly code?: unknown } | undefined)?.code);

/**
 * An iterable whose reader can leave at any time. A plain generator that waits for its next event would ignore `return` until that
 * event arrives. Here, `return` aborts the signal that `read` gets. Each iteration calls `read` again, which returns the status.
 */
export function abortableStream<Event>(
  read: (signal: AbortSignal) => AsyncIterable<Event>,
  signal?: AbortSignal,
  clock?: Clock,
): OutputStream<Event> {
  let status: StreamStatus | undefined;
  const stream: OutputStream<Event> = {
    get status() {
      return status;
    },
    [Symbol.asyncIterator]() {
      status = undefined;
      const left = new AbortController();
      const events = read(signal ? AbortSignal.any([signal, left.signal]) : left.signal);
      const iterator = events[Symbol.asyncIterator]();
      const end = { done: true, value: undefined } as const;
      return {
        async next() {
          try {
            const result = await iterator.next();
            if (result.done) status = result.value ?? status;
            return result;
          } catch (error) {
            if (left.signal.aborted) return end;
            if (isNotFound(error)) status = "unknown";
            throw error;
          }
        },
        async return() {
          left.abort();
          await iterator.return?.();
          return end;
        },
      };
    },
  };
  if (clock) clocks.set(stream, clock);
  return stream;
}
