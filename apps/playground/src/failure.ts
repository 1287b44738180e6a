// Turns the data that the simulator's `diagram()` writes into its page into a recording.
import type { TraceEntry } from "@coterie/simulation";
import { marksOf, messagesOf, type Reading, spansOf } from "./from-trace.ts";
import type { Frame, Recording } from "./recording.ts";

export interface SavedRun {
  readonly nodes: readonly string[];
  readonly entries: readonly TraceEntry[];
  /** The usual time that a message takes. */
  readonly latencyMs: number;
  /** What is wrong. The last entry of the trace is the moment at which that was found. */
  readonly violation?: string;
}

const whatMax = 70;

function read({ channel, text = "" }: TraceEntry): Reading {
  // By default, a message is described by its channel and its JSON.
  const body = text.startsWith(`${channel} `) ? text.slice(channel!.length + 1) : text;
  return {
    topic: channel ?? "discovery",
    body,
    what: body.length > whatMax ? `${body.slice(0, whatMax)}…` : body,
  };
}

export function recordingOf({ nodes, entries, latencyMs, violation }: SavedRun): Recording {
  const [from, to] = [entries[0]?.atMs ?? 0, entries.at(-1)?.atMs ?? 0];
  const frameOf = (at: number, ok: boolean, text: string): Frame => ({
    at,
    verdict: { ok, text },
    panels: [],
    looks: {},
    cuts: [],
  });
  return {
    groups: [{ nodes }],
    from,
    to,
    messages: messagesOf(entries, read, latencyMs),
    marks: marksOf(entries),
    spans: spansOf(entries),
    frames:
      violation === undefined
        ? [frameOf(from, true, "The simulator found no violation in this run.")]
        : [
            frameOf(from, true, "The simulator finds the violation at the end of this run."),
            frameOf(to, false, violation),
          ],
    captions: [],
  };
}
