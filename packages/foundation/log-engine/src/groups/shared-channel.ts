import type { Channel, NodeId, SendOptions } from "@coterie/ports";
import { urgent } from "../links.ts";
import type { LogErrors } from "../protocol.ts";
import type { Batch } from "./batch.ts";
import type { HostHeartbeat } from "./failure-detector.ts";

/** A batch is sent once it reaches this size. The transport accepts or drops a batch as a whole. */
const batchBytesMax = 262_144;
/** The overhead of a message. */
const overheadBytes = 64;
/** On a host with more groups, one batch for all is much cheaper. There, a group gets a stream with its first large message. */
const fewGroups = 32;
const largeBytes = 8_192;
const resolved: Promise<void> = Promise.resolve();

export interface SharedChannelParts<Message> {
  readonly errors: LogErrors;
  readonly channel: Channel<Batch<Message>>;
  /** Called for each heartbeat of another host. `isHeard`: that host says that it counts this one as alive. */
  readonly beatArrived?: (from: NodeId, isHeard: boolean) => void;
  readonly isAlive?: (peer: NodeId) => boolean;
  /** This host's epoch, which every batch contains. */
  readonly epoch: number;
  /** A random id of this start, which heartbeats contain. */
  readonly start?: number;
  /** This host's monotonic clock, which urgent batches contain. */
  readonly now?: () => number;
  /** The size of a message's payload. */
  readonly weigh: (message: Message) => number;
  /** Sends each message with a payload at once, so that its group learns whether the outbox has taken it. */
  readonly reportsDrops?: boolean;
  /** Called for each message for a group that is not open here. */
  readonly unknown: (from: NodeId, group: string, message: Message | undefined) => void;
}

interface Waiting<Message> {
  readonly batch: Batch<Message>;
  bytes: number;
}

/** Messages that arrive in order, with the batch of this turn for each peer. */
interface Queue<Message> {
  readonly options?: SendOptions;
  readonly waiting: Map<NodeId, Waiting<Message>>;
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
 *
 * Urgent messages form a batch of their own. So does the data of a group with its own stream, which delays no other group.
 */
export class SharedChannel<Message> implements Disposable {
  readonly #parts: SharedChannelParts<Message>;
  readonly #receivers: Map<string, ((from: NodeId, message: Message) => void) | null> = new Map();
  #onHeartbeat: (from: NodeId, heartbeat: HostHeartbeat) => void = () => {};
  readonly #urgent: Queue<Message> = { options: urgent, waiting: new Map() };
  readonly #common: Queue<Message> = { waiting: new Map() };
  /** The queues that have got a batch in this turn. */
  #due: Queue<Message>[] = [];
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
    // A group keeps its stream, because a change may reorder its messages.
    let own: Queue<Message> | undefined;
    return {
      name: group,
      send: (to, message, options) => {
        if (options?.urgent) return this.#send(this.#urgent, to, group, message, 0);
        const bytes = this.#parts.weigh(message);
        if (bytes >= largeBytes || this.#receivers.size <= fewGroups)
          own ??= { options: { stream: group }, waiting: new Map() };
        return this.#send(own ?? this.#common, to, group, message, bytes);
      },
      receive: (receiver) => void this.#receivers.set(group, receiver),
      drained: (to) => this.#parts.channel.drained(to),
      [Symbol.dispose]: () => void this.#receivers.delete(group),
    };
  }

  /**
   * A channel for heartbeats between hosts. Every batch contains the sender's epoch and so counts as a heartbeat. A separate
   * message is only needed if no group sends anything urgent to the peer in the same turn.
   */
  heartbeats(): Channel<HostHeartbeat> {
    return {
      name: "heartbeats",
      send: (to) => {
        this.announce(to);
        const { batch } = this.#batchFor(this.#urgent, to);
        batch.beat = true;
        if (this.#parts.isAlive?.(to)) batch.hears = true;
        return true;
      },
      receive: (receiver) => {
        this.#onHeartbeat = receiver;
      },
      drained: (to) => this.#parts.channel.drained(to),
      [Symbol.dispose]: () => {},
    };
  }

  /** Tells a peer that this start of the host is alive. Unlike a heartbeat, this is never answered. */
  announce(to: NodeId): void {
    const { start } = this.#parts;
    if (start !== undefined) this.#batchFor(this.#urgent, to).batch.start = start;
  }

  #batchFor(queue: Queue<Message>, to: NodeId): Waiting<Message> {
    let waiting = queue.waiting.get(to);
    if (waiting !== undefined) return waiting;
    // `queueMicrotask` would also create an async resource, which takes several times as long.
    if (this.#due.length === 0) void resolved.then(() => this.#flush());
    if (queue.waiting.size === 0) this.#due.push(queue);
    waiting = { batch: { epoch: this.#parts.epoch, messages: [] }, bytes: 0 };
    queue.waiting.set(to, waiting);
    return waiting;
  }

  #send(queue: Queue<Message>, to: NodeId, group: string, message: Message, bytes: number): boolean {
    const waiting = this.#batchFor(queue, to);
    waiting.batch.messages.push({ group, message });
    waiting.bytes += bytes + overheadBytes;
    // The peer can use no message of a batch until the whole batch has arrived.
    const bytesMax = queue.options?.stream === undefined ? batchBytesMax : largeBytes;
    const mayWait = waiting.bytes < bytesMax && !(this.#parts.reportsDrops && bytes > 0);
    return mayWait || this.#sendBatch(queue, to, waiting.batch);
  }

  #flush(): void {
    const due = this.#due;
    this.#due = [];
    for (const queue of due) for (const [to, { batch }] of queue.waiting) this.#sendBatch(queue, to, batch);
  }

  #sendBatch({ options, waiting }: Queue<Message>, to: NodeId, batch: Batch<Message>): boolean {
    waiting.delete(to);
    // Data must not overtake a heartbeat, which may release the follower from the promise that the data would ask for.
    const first = this.#urgent.waiting.get(to);
    if (first) this.#sendBatch(this.#urgent, to, first.batch);
    if (options === urgent && this.#parts.now) batch.sentAt = this.#parts.now();
    this.#counters.batchesSent++;
    this.#counters.messagesSent += batch.messages.length;
    return this.#parts.channel.send(to, batch, options);
  }

  #receive(from: NodeId, { epoch, messages, beat, start, hears, sentAt }: Batch<Message>): void {
    if (beat) this.#parts.beatArrived?.(from, hears === true);
    this.#counters.batchesReceived++;
    this.#counters.messagesReceived += messages.length;
    this.#onHeartbeat(from, { epoch, start, sentAt });
    for (const { group, message } of messages) {
      const receiver = this.#receivers.get(group);
      if (receiver && message !== undefined) receiver(from, message);
      else if (receiver === undefined) {
        this.#counters.unknown++;
        this.#parts.unknown(from, group, message);
      }
    }
  }

  get counters(): Readonly<Counters> {
    return this.#counters;
  }

  [Symbol.dispose](): void {
    this.#due = [];
    this.#parts.channel[Symbol.dispose]();
  }
}
