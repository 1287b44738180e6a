// The output of steps is stored as broadcasts of their run. The last broadcast of a run that has ended is its status.
import { sleep } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import {
  abortableStream,
  type OutputStream,
  type StreamEvent,
  type StreamStatus,
} from "@coterie/service-kit/internal";
import { checkWait } from "../../call-checks.ts";
import { isNamed } from "../../core/error-names.ts";
import type { Definitions, Objects } from "../../definition.ts";
import { notFound } from "../methods.ts";
import { type ReadRun, readRun } from "../search/run-index.ts";
import { hasEnded, type Output } from "../state.ts";

interface OfStep {
  /** The name of the step. */
  readonly step: string;
  /** Tells steps with the same name apart. */
  readonly stepNumber: number;
}

/** An event in the output of a run. A `restart` concerns only the chunks with its `stepNumber`. */
export type RunStreamEvent<Chunk = unknown> =
  | (Exclude<StreamEvent<Chunk>, { readonly type: "gap" }> & OfStep)
  | Extract<StreamEvent<Chunk>, { readonly type: "gap" }>;

export interface StreamOptions {
  /** The `cursor` of the last event that the reader has. Default: the start of the stream. */
  readonly after?: string | null | undefined;
  /** Ends the iteration, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The reader has got the first `count` events of the broadcast `sequence`, and all before. */
interface Position {
  /** The mark of that broadcast, or else of the run. It differs from that of an earlier run with the same id. */
  readonly run: string;
  readonly sequence: number;
  readonly count: number;
}

const retryMs = 200;

const cursorOf = ({ run, sequence, count }: Position): string => `${run}.${sequence}.${count}`;
const markOf = ({ run }: ReadRun): string => run.key.slice(0, 8);

function positionOf(cursor: unknown): Position {
  const [, run, sequence, count] = /^([0-9a-f]{8})\.(\d{1,15})\.(\d{1,15})$/.exec(String(cursor)) ?? [];
  if (run === undefined) throw new OptionError("after must be the cursor of an event of this stream.");
  return { run, sequence: Number(sequence), count: Number(count) };
}

export function streamOf<Chunk = unknown, Types extends Definitions = Definitions>(
  objects: Objects<Types>,
  type: keyof Types & string,
  id: string,
  options: StreamOptions = {},
): OutputStream<RunStreamEvent<Chunk>> {
  checkWait("stream", options, ["after"]);
  // This throws for a type that does not exist.
  objects.get(type, id);
  const after = options.after ? positionOf(options.after) : undefined;
  const read = (signal: AbortSignal): AsyncIterable<RunStreamEvent> =>
    follow(objects as Objects, type, id, after, signal);
  return abortableStream(read, options.signal, objects.host.clock) as OutputStream<RunStreamEvent<Chunk>>;
}

async function* follow(
  objects: Objects,
  type: string,
  id: string,
  after: Position | undefined,
  signal: AbortSignal,
): AsyncGenerator<RunStreamEvent, StreamStatus> {
  let stored = await readPatiently(objects, type, id, signal);
  if (stored === undefined) throw notFound(type, id);
  const run = markOf(stored);
  const start: Position = { run, sequence: (stored.run.streamAfter ?? stored.record.base) + 1, count: 0 };
  let at = start;
  const newest = stored.record.b[2];
  // A broadcast's own mark is compared when the broadcast is read.
  const isWritten = after && after.count > 0 && after.sequence >= start.sequence && after.sequence <= newest;
  if (after && (isWritten || (after.run === run && after.sequence <= newest + 1))) at = after;
  else if (after) yield { type: "gap", cursor: cursorOf(at) };
  // The run may be deleted before the next read.
  let status: StreamStatus = "unknown";
  for (let isLost = false; ; stored = await readPatiently(objects, type, id, signal)) {
    if (stored === undefined || markOf(stored) !== run) {
      if (isLost) yield { type: "gap", cursor: cursorOf(at) };
      return status;
    }
    status = hasEnded(stored.run) ? (stored.run.status as StreamStatus) : "unknown";
    const [, first, last] = stored.record.b;
    if (at.sequence < first || at.sequence > last + 1) {
      at = { run, sequence: first, count: 0 };
      yield { type: "gap", cursor: cursorOf(at) };
    }
    if (hasEnded(stored.run) && at.sequence > last) return status;
    try {
      isLost = false;
      for await (const { sequence, message } of objects.subscribe(type, id, {
        after: at.sequence - 1,
        signal,
      })) {
        const mark = (Array.isArray(message) && (message[0] as Output).mark) || run;
        if (at.run !== run && at.run !== mark) {
          at = start;
          yield { type: "gap", cursor: cursorOf(at) };
          break;
        }
        const events = Array.isArray(message) ? eventsOf(message) : [];
        for (let { count } = at; count < events.length; count++)
          yield { ...events[count]!, cursor: cursorOf({ run: mark, sequence, count: count + 1 }) };
        at = { run, sequence: sequence + 1, count: 0 };
        if (Array.isArray(message)) continue;
        // The run has ended here, but it may have been retried since.
        if (sequence > last) status = message as StreamStatus;
        break;
      }
    } catch (error) {
      if (!isNamed(error, "BroadcastsLostError")) throw error;
      isLost = true;
    }
  }
}

type Unplaced =
  (OfStep & ({ type: "chunk"; value: unknown } | { type: "restart"; attempt: number })) | { type: "gap" };

export function eventsOf(outputs: readonly Output[]): Unplaced[] {
  return outputs.flatMap(({ step, stepNumber, ...output }): Unplaced[] => {
    if ("chunks" in output) return output.chunks.map((value) => ({ type: "chunk", value, step, stepNumber }));
    return [
      "isGap" in output ? { type: "gap" } : { type: "restart", attempt: output.attempt, step, stepNumber },
    ];
  });
}

/** The reader outlasts a failover, even if a single read does not. */
async function readPatiently(
  objects: Objects,
  type: string,
  id: string,
  signal: AbortSignal,
): Promise<ReadRun | undefined> {
  for (;;)
    try {
      return await readRun(objects, type, id, { signal });
    } catch (error) {
      if (signal.aborted || !isNamed(error, "TimeoutError", "BusyError")) throw error;
      await sleep(objects.host.clock, retryMs, signal);
    }
}
