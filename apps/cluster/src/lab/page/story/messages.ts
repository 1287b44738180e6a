import type { ClusterTrace, MessageKind, TraceEvent } from "../../trace/event.ts";

type Clock = TraceEvent["clock"];

/** An arrival within this time after the last message was sent is never late. */
const lateMs = 20;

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
  /** Whether the message is known not to have arrived. A receiver that has restarted may have lost its record. */
  readonly isLost: boolean;
  /** Whether the sender has recorded the message. Otherwise `sentAt` is the time of the arrival. */
  readonly isTimed: boolean;
  /** The sender's vector clock. */
  readonly clock: Clock;
}

/** Combines the events of senders and receivers. If a killed sender has lost its event, the receiver's event replaces it. */
export function messagesOf({ events, coverage }: ClusterTrace): readonly Message[] {
  const arrivals = new Map(events.filter(({ isArrival }) => isArrival).map((event) => [event.id, event]));
  const sent = events.filter(({ isArrival }) => !isArrival);
  const known = new Set(sent.map(({ id }) => id));
  const withoutSender = [...arrivals.values()].filter(({ id }) => !known.has(id));
  return [...sent, ...withoutSender]
    .map(({ id, from, to, kind, what, at, clock }): Message => {
      // The two times come from different processes, so a message could seem to arrive before it was sent.
      const arrivedAt = arrivals.has(id) ? Math.max(at, arrivals.get(id)!.at) : undefined;
      const { since = Infinity, until = Infinity } = coverage[to] ?? {};
      const isLost = arrivedAt === undefined && since <= at && at <= until;
      return { id, from, to, kind, what, sentAt: at, arrivedAt, isLost, isTimed: known.has(id), clock };
    })
    .sort((a, b) => a.sentAt - b.sentAt);
}

/** What is known about a message's arrival. */
export function arrivalWords({ sentAt, arrivedAt, isLost, isTimed }: Message): string {
  if (arrivedAt === undefined) return isLost ? "not received" : "arrival unknown";
  return isTimed ? `${(arrivedAt - sentAt).toFixed(1)} ms` : "received, time of sending unknown";
}

/** The end of a time axis for these messages. It leaves out late arrivals, which would squeeze all other messages. */
export function endOf(messages: readonly Message[]): number {
  const [first, last] = [messages[0]!.sentAt, messages.at(-1)!.sentAt];
  const latest = last + Math.max(last - first, lateMs);
  return Math.max(last, ...messages.map(({ arrivedAt = 0 }) => (arrivedAt <= latest ? arrivedAt : 0)));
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
