import type { NodeId } from "@coterie/ports";

/** An event in the trace of a run. */
export interface TraceEntry {
  readonly atMs: number;
  readonly what:
    | "sent" // a message, `message`, to `peer`
    | "delivered" // a message, from `peer`
    | "lost" // a message to `peer`
    | "disk" // an operation on a file ended
    | "started"
    | "crashed"
    | "paused"
    | "resumed"
    | "failed" // the node stopped itself
    | "reached" // a named point
    | "invoked" // a client's operation, at this node
    | "answered"
    | "fault" // a fault of the network, the disk or the clock begins
    | "lifted" // a fault ends
    | "note";
  readonly node?: NodeId | undefined;
  readonly peer?: NodeId | undefined;
  /** The number of the message. Its events (sent, delivered, lost) have the same number. */
  readonly message?: number | undefined;
  /** The channel of a message that is sent. */
  readonly channel?: string | undefined;
  readonly text?: string | undefined;
  /** The end of a fault, so that diagrams can shade it. */
  readonly untilMs?: number | undefined;
}

/** Records the events of a run. When it reaches its limit, it discards the older half. */
export class Trace {
  #entries: TraceEntry[] = [];
  readonly #limit: number;
  readonly #now: () => number;
  /** How many entries were discarded. */
  forgotten = 0;

  constructor(now: () => number, limit = 400_000) {
    this.#now = now;
    this.#limit = limit;
  }

  get entries(): readonly TraceEntry[] {
    return this.#entries;
  }

  add(entry: Omit<TraceEntry, "atMs">): void {
    if (this.#entries.length >= this.#limit) {
      this.#entries = this.#entries.slice(this.#limit / 2);
      this.forgotten += this.#limit / 2;
    }
    this.#entries.push({ atMs: this.#now(), ...entry });
  }

  sent(
    message: number,
    node: NodeId,
    peer: NodeId,
    text: (() => string) | undefined,
    channel?: string,
  ): void {
    this.add({ what: "sent", node, peer, message, channel, text: text?.() });
  }

  delivered(message: number, peer: NodeId, node: NodeId): void {
    this.add({ what: "delivered", node, peer, message });
  }

  lost(message: number, node: NodeId, peer: NodeId, text: string): void {
    this.add({ what: "lost", node, peer, message, text });
  }

  disk(node: NodeId, operation: string, path: string): void {
    this.add({ what: "disk", node, text: `${operation} ${path}` });
  }
}

/** Describes a message briefly: its JSON with the length of binary fields, truncated to `lengthMax` characters. */
export function describeMessage(channel: string, message: unknown, lengthMax = 160): string {
  const text = JSON.stringify(message, (_, value: unknown) =>
    value instanceof Uint8Array ? `<${value.length} bytes>` : value,
  );
  const reading = `${channel} ${text}`;
  return reading.length > lengthMax ? `${reading.slice(0, lengthMax - 3)}...` : reading;
}

/** A program's `describe` need not know the messages with which hosts begin groups. */
export function describerOf(describe: Describe = describeMessage): Describe {
  return (channel, message) => {
    if (channel !== "host/register") return describe(channel, message);
    try {
      return describe(channel, message) ?? describeMessage(channel, message);
    } catch {
      return describeMessage(channel, message);
    }
  };
}

type Describe = (channel: string, message: unknown) => string;
