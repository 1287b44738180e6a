import type { MessageKind, TraceEvent } from "../../trace/event.ts";

type Clock = TraceEvent["clock"];

/** A message on its way from one node to another. */
export interface Message {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly kind: MessageKind;
  readonly what: string;
  readonly sentAt: number;
  /** Undefined if the receiver has not recorded the message. */
  readonly arrivedAt: number | undefined;
  /** The sender's vector clock. */
  readonly clock: Clock;
}

/** Combines the events of senders and receivers. If a killed sender has lost its event, the receiver's event replaces it. */
export function messagesOf(events: readonly TraceEvent[]): readonly Message[] {
  const arrivals = new Map(events.filter(({ isArrival }) => isArrival).map((event) => [event.id, event]));
  const sent = events.filter(({ isArrival }) => !isArrival);
  const known = new Set(sent.map(({ id }) => id));
  const withoutSender = [...arrivals.values()].filter(({ id }) => !known.has(id));
  return [...sent, ...withoutSender]
    .map(({ id, from, to, kind, what, at, clock }): Message => {
      // The two times come from different processes, so a message could seem to arrive before it was sent.
      const arrivedAt = arrivals.has(id) ? Math.max(at, arrivals.get(id)!.at) : undefined;
      return { id, from, to, kind, what, sentAt: at, arrivedAt, clock };
    })
    .sort((a, b) => a.sentAt - b.sentAt);
}

/** Whether `earlier` may have caused `later`, by their vector clocks. */
function isBefore(earlier: Message, later: Message): boolean {
  return earlier !== later && (later.clock[earlier.from] ?? 0) >= (earlier.clock[earlier.from] ?? 0);
}

/** The causal relation of a message to another message. */
export function relation(message: Message, to: Message): "same" | "before" | "after" | "concurrent" {
  if (message === to) return "same";
  if (isBefore(message, to)) return "before";
  return isBefore(to, message) ? "after" : "concurrent";
}

/** The messages around a point in time, up to the next pause of `pauseMs` in both directions. */
export function burstAround(
  messages: readonly Message[],
  at: number,
  { pauseMs, countMax }: { readonly pauseMs: number; readonly countMax: number },
): readonly Message[] {
  const isPause = (i: number): boolean => messages[i]!.sentAt - messages[i - 1]!.sentAt > pauseMs;
  const inside = messages.findLastIndex(({ sentAt }) => sentAt <= at);
  let [first, end] = [Math.max(0, inside), Math.max(0, inside) + 1];
  while (first > 0 && !isPause(first)) first--;
  while (end < messages.length && !isPause(end)) end++;
  return messages.slice(first, end).slice(-countMax);
}
