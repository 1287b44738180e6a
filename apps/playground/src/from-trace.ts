// Turns the simulator's trace into the messages, marks and spans of a recording.
import type { TraceEntry } from "@coterie/simulation";
import type { Mark, Message, Span } from "./recording.ts";

export type Reading = Pick<Message, "topic" | "what" | "body">;

/**
 * The trace does not say where a message was lost. A message that is lost as it is sent gets half-way, and a message that its
 * receiver does not take gets almost there. `latencyMs` is how long such a message would have taken.
 */
export function messagesOf(
  entries: readonly TraceEntry[],
  read: (sent: TraceEntry) => Reading,
  latencyMs: number,
): Message[] {
  const messages = new Map<number, Message>();
  const duplicates: Message[] = [];
  for (const entry of entries) {
    const { what, message: id, node, peer, atMs } = entry;
    if (id === undefined || node === peer) continue;
    const known = messages.get(id);
    if (what === "sent") {
      const ends = { from: node!, to: peer!, sentAt: atMs, endAt: atMs + 0.9 * latencyMs };
      messages.set(id, { id, ...ends, reach: 0.9, ...read(entry) });
    } else if (known?.reach === 1) {
      if (what === "delivered") duplicates.push({ ...known, what: `${known.what} (duplicate)`, endAt: atMs });
    } else if (known === undefined) continue;
    else if (what === "delivered") messages.set(id, { ...known, endAt: atMs, reach: 1 });
    else if (atMs === known.sentAt) messages.set(id, { ...known, endAt: atMs + latencyMs / 2, reach: 0.5 });
    else messages.set(id, { ...known, endAt: atMs });
  }
  return [...messages.values(), ...duplicates].sort((a, b) => a.sentAt - b.sentAt);
}

export function spansOf(entries: readonly TraceEntry[]): Span[] {
  const spans: Span[] = [];
  /** For each node that is down or paused, the index of its span. */
  const open = new Map<string, number>();
  for (const { what, node, text = "", atMs, untilMs } of entries) {
    if (what === "fault" && untilMs !== undefined)
      spans.push({ node, from: atMs, to: untilMs, kind: "fault", text });
    if (node === undefined || !["crashed", "paused", "started", "resumed"].includes(what)) continue;
    const index = open.get(node);
    if (index !== undefined) spans[index] = { ...spans[index]!, to: atMs };
    open.delete(node);
    if (what === "started" || what === "resumed") continue;
    const kind = what === "crashed" ? "down" : "paused";
    open.set(node, spans.length);
    spans.push({ node, from: atMs, to: Number.POSITIVE_INFINITY, kind, text: `${node} is ${kind}` });
  }
  return spans;
}

const verbs: Partial<Record<TraceEntry["what"], string>> = {
  started: "starts",
  crashed: "crashes",
  paused: "is paused",
  resumed: "resumes",
};

export function marksOf(entries: readonly TraceEntry[]): Mark[] {
  return entries
    .filter(({ what, message, atMs }) => message === undefined && (what !== "started" || atMs > 0))
    .filter(({ what }) => what !== "disk" && what !== "reached")
    .map(({ what, node, text, atMs }) => ({ at: atMs, node, kind: what, text: verbs[what] ?? text ?? what }));
}
