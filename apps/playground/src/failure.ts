// Turns the data that the simulator's `diagram()` writes into its page into a recording.
import type { TraceEntry } from "@coterie/simulation";
import { marksOf, messagesOf, type Reading, spansOf } from "./from-trace.ts";
import type { Caption, Mark, Recording } from "./recording.ts";

export interface SavedRun {
  readonly nodes: readonly string[];
  readonly entries: readonly TraceEntry[];
  /** The usual time that a message takes. */
  readonly latencyMs: number;
  /** What is wrong. The last entry of the trace is the moment at which that was found. */
  readonly violation?: string;
}

const captionsMax = 12;

const shortened = (text: string): string => (text.length > 90 ? `${text.slice(0, 90)}…` : text);

function read({ channel, text = "" }: TraceEntry): Reading {
  // By default, a message is described by its channel and its JSON.
  const body = text.startsWith(`${channel} `) ? text.slice(channel!.length + 1) : text;
  return {
    topic: channel ?? "discovery",
    body,
    what: shortened(body),
  };
}

/** A caption for each of the last calls, answers and faults, so that the reader can jump to them. */
function captionsOf(marks: readonly Mark[], endMs: number, ending: string): Caption[] {
  const told = marks.filter(
    ({ kind, at }) => at < endMs && ["invoked", "answered", "fault", "failed"].includes(kind),
  );
  const sentenceOf = ({ kind, node, text }: Mark): string =>
    kind === "fault"
      ? `Fault: ${text}.`
      : `${node} ${{ invoked: "is called by", answered: "answers" }[kind] ?? "stops:"} ${shortened(text.trim())}.`;
  const captions = Array.from(
    Map.groupBy(told, ({ at }) => at),
    ([at, all]) => ({ at, text: all.slice(0, 3).map(sentenceOf).join(" ") }),
  );
  return [...captions.slice(-captionsMax), { at: endMs, text: ending }];
}

export function recordingOf({ nodes, entries, latencyMs, violation }: SavedRun): Recording {
  const [from, to] = [entries[0]?.atMs ?? 0, entries.at(-1)?.atMs ?? 0];
  const marks = marksOf(entries);
  const verdict = {
    ok: violation === undefined,
    text: violation ?? "The simulator found no violation in this run.",
  };
  return {
    groups: [{ nodes }],
    from,
    to,
    messages: messagesOf(entries, read, latencyMs),
    marks,
    spans: spansOf(entries),
    frames: [{ at: from, verdict, panels: [], looks: {}, cuts: [] }],
    captions: captionsOf(
      marks,
      to,
      violation === undefined ? "The run ends here." : "The simulator finds the violation here.",
    ),
  };
}

/** A history is checked when the run has ended, which may be long after the last answer. */
export function openingOf({ entries, violation }: SavedRun): number {
  const answer = violation?.startsWith("history:")
    ? entries.findLast(({ what }) => what === "answered")
    : undefined;
  return (answer ?? entries.at(-1))?.atMs ?? 0;
}
