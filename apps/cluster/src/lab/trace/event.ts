/** The purpose of a message. The page shows each kind in its own colour. */
export type MessageKind = "election" | "log" | "heartbeat" | "rumor";

/** A message that a node has sent or received. */
export interface TraceEvent {
  /** The message's id. The sender's and the receiver's events have the same id. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly isArrival: boolean;
  /** Milliseconds since the Unix epoch, with fractions. */
  readonly at: number;
  readonly kind: MessageKind;
  /** A description of the message, such as `vote for me`. */
  readonly what: string;
  /** The node's vector clock at this event. For each node, it has the number of events on which this event may depend. */
  readonly clock: Readonly<Record<string, number>>;
}

/** A node's latest events. */
export interface NodeTrace {
  readonly events: readonly TraceEvent[];
  /** Events before this time may be missing; 0 if the list goes back to the start of the process. */
  readonly since: number;
}

/** A period in which a node's arrivals are all known. Without `until`, the period has not ended. */
export interface Coverage {
  readonly since: number;
  readonly until?: number;
}

/** The latest events of all nodes. A node that does not answer has no coverage. */
export interface ClusterTrace {
  readonly events: readonly TraceEvent[];
  readonly coverage: Readonly<Record<string, Coverage>>;
}
