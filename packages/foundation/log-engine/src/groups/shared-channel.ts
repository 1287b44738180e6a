import type { Channel, NodeId } from "@coterie/host";
import type { LogErrors } from "../protocol.ts";
import type { Batch } from "./batch.ts";

/** A batch is sent once it reaches this size. The transport accepts or drops a batch as a whole. */
const batchBytesMax = 262_144;
/** The overhead of a message. */
const overheadBytes = 64;
const resolved: Promise<void> = Promise.resolve();

export interface SharedChannelParts<Message> {
  readonly errors: LogErrors;
  readonly channel: Channel<Batch<Message>>;
  /** This host's epoch, which every batch contains. */
  readonly epoch: number;
  /** The size of a message's payload. */
  readonly weigh: (message: Message) => number;
  /** Called for each message for a group that is not open here. */
  readonly unknown: (from: NodeId, group: string) => void;
}

interface Counters {
  batchesSent: number;
  messagesSent: number;
  batchesReceived: number;
  messagesReceived: number;
  /** The number of messages for groups that are not open here. */
  unknown: number;
}

/**
 * One channel for all groups on a transport lane. All messages that groups send to a peer in one turn of the event loop are
 * sent as one batch. The messages of an incoming batch are delivered in one turn, so that the responses are also sent together.
 */
export class SharedChannel<Message> implements Disposable {
  readonly #parts: SharedChannelParts<Message>;
  readonly #receivers: Map<string, ((from: NodeId, message: Message) => void) | null> = new Map();
  #onHeartbeat: (from: NodeId, heartbeat: { readonly epoch: number }) => void = () => {};
  #outgoing: Map<NodeId, { batch: Batch<Message>; bytes: number }> = new Map();
  readonly #counters: Counters = {
    batchesSent: 0,
    messagesSent: 0,
    batchesReceived: 0,
    messagesReceived: 0,
    unknown: 0,
  };

  constructor(parts: SharedChannelParts<Message>) {
    this.#parts = parts;
    parts.channel.receive((from, batch) => this.#receive(from, batch));
  }

  /** A group's own channel. Throws `OptionError` if the group has one already. */
  open(group: string): Channel<Message> {
    if (this.#receivers.has(group))
      throw new this.#parts.errors.OptionError(`Group ${group} is open already.`);
    this.#receivers.set(group, null);
    return {
      name: group,
      send: (to, message) => this.#send(to, group, message),
      receive: (receiver) => void this.#receivers.set(group, receiver),
      drained: (to) => this.#parts.channel.drained(to),
      [Symbol.dispose]: () => void this.#receivers.delete(group),
    };
  }

  /**
   * A channel for heartbeats between hosts. Every batch contains the sender's epoch and so counts as a heartbeat. A separate
   * message is only needed if no group sends anything to the peer in the same turn.
   */
  heartbeats(): Channel<{ readonly epoch: number }> {
    return {
      name: "heartbeats",
      send: (to) => this.#batchFor(to) !== undefined,
      receive: (receiver) => {
        this.#onHeartbeat = receiver;
      },
      drained: (to) => this.#parts.channel.drained(to),
      [Symbol.dispose]: () => {},
    };
  }

  #batchFor(to: NodeId): { batch: Batch<Message>; bytes: number } {
    // `queueMicrotask` would also create an async resource, which takes several times as long.
    if (this.#outgoing.size === 0) void resolved.then(() => this.#flush());
    let waiting = this.#outgoing.get(to);
    if (waiting === undefined) {
      waiting = { batch: { epoch: this.#parts.epoch, messages: [] }, bytes: 0 };
      this.#outgoing.set(to, waiting);
    }
    return waiting;
  }

  #send(to: NodeId, group: string, message: Message): boolean {
    const waiting = this.#batchFor(to);
    waiting.batch.messages.push({ group, message });
    waiting.bytes += this.#parts.weigh(message) + overheadBytes;
    if (waiting.bytes < batchBytesMax) return true;
    this.#outgoing.delete(to);
    return this.#sendBatch(to, waiting.batch);
  }

  #flush(): void {
    const outgoing = this.#outgoing;
    this.#outgoing = new Map();
    for (const [to, { batch }] of outgoing) this.#sendBatch(to, batch);
  }

  #sendBatch(to: NodeId, batch: Batch<Message>): boolean {
    this.#counters.batchesSent++;
    this.#counters.messagesSent += batch.messages.length;
    return this.#parts.channel.send(to, batch);
  }

  #receive(from: NodeId, { epoch, messages }: Batch<Message>): void {
    this.#counters.batchesReceived++;
    this.#counters.messagesReceived += messages.length;
    this.#onHeartbeat(from, { epoch });
    for (const { group, message } of messages) {
      const receiver = this.#receivers.get(group);
      if (receiver && message !== undefined) receiver(from, message);
      else if (receiver === undefined) {
        this.#counters.unknown++;
        this.#parts.unknown(from, group);
      }
    }
  }

  get counters(): Readonly<Counters> {
    return this.#counters;
  }

  [Symbol.dispose](): void {
    this.#outgoing.clear();
    this.#parts.channel[Symbol.dispose]();
  }
}
