import type { Wait } from "./clock.ts";
import type { Codec } from "./codec.ts";
import type { NodeId } from "./node-id.ts";

export interface ChannelOptions {
  /**
   * `control` for messages whose delay matters (votes, heartbeats, probes); `bulk` for payloads. Each lane has its own outbox
   * and connection. Within a lane, channels take turns, and large messages travel in pieces. A small message therefore waits
   * only for earlier messages of its own channel, and for the few pieces that are in flight. Default: `control`.
   */
  readonly lane?: "control" | "bulk";
  /** Whether messages are dropped before the outbox is full, to keep room for other channels. Default: false. */
  readonly droppable?: boolean;
  /**
   * Sends `bytes` fields of 16 KiB and more without copying them. The sender must never write to such bytes again, because they
   * may be sent much later. Default: false (`send` copies the whole message before it returns).
   */
  readonly lend?: boolean;
  /**
   * Releases the memory of received `bytes` fields as soon as the receiver returns; their length may then be 0. The receiver
   * must copy what it keeps. Saves about half of the work of receiving large messages: garbage collection. Default: false.
   */
  readonly borrow?: boolean;
}

export interface SendOptions {
  /**
   * Lets a small message, such as a heartbeat, overtake the waiting messages of its own channel, even if they fill the outbox.
   * Urgent messages keep their order among themselves. A transport may ignore this option. Default: false.
   */
  readonly urgent?: boolean;
  /**
   * Names one of several independent series of messages in a channel. Streams take turns as channels do, and each keeps its own
   * order. Urgent messages belong to no stream. A transport may ignore this option. Default: the channel's own stream.
   */
  readonly stream?: string;
  /** Follows the message until it leaves this node. A transport may ignore this option. */
  readonly watcher?: SendWatcher;
  /**
   * The message is routine traffic of a protocol that checks its peers itself, such as a probe. A link that has carried nothing
   * else may close sooner when it is unused. A transport may ignore this option.
   * @internal
   */
  readonly upkeep?: boolean;
}

/** Learns what a transport does with a message. Its methods must not throw or use the transport. */
export interface SendWatcher {
  /** Called within `send` if the message has entered an outbox. */
  queued?(message: QueuedMessage): void;
  /** Called when a queued message begins to leave. `codec` has encoded it at `at`, where it may be updated in place. */
  leaving?(codec: Codec<unknown>, bytes: Uint8Array, at: number): void;
  /** Called within `send` if the message is dropped for its size. */
  tooLarge?(bytes: number, bytesMax: number): void;
}

export interface QueuedMessage {
  /** Removes the message unless it has begun to leave. Returns true only if it can never arrive. */
  withdraw(): boolean;
}

/** What a transport has measured between this node and one peer, for all channels and both lanes together. */
export interface LinkStatus {
  /**
   * The time since anything arrived from the peer: a message, a piece of one, or an acknowledgement. Infinity if nothing has.
   * It shows that the peer's process runs, not that a certain protocol does. It grows while neither node uses the link.
   */
  readonly silentMs: number;
  /** Whether the control lane is opening a connection, and the attempt before it, if any, has not failed. */
  readonly isOpening?: boolean;
  /** Whether a link that has had more than `upkeep` to send has lost its connection, or has failed to open one. */
  readonly cannotConnect?: boolean;
  /** Whether the peer has last sent over a connection of this node, because it could not dial this node. */
  readonly cannotDialBack?: boolean;
  /** The shortest round trip of the last few seconds in which the link was open. Undefined until the peer has answered. */
  readonly roundTripMs: number | undefined;
  /** The rate toward the peer while messages waited for the link. Undefined if the link has not been the limit lately. */
  readonly bytesPerSecond: number | undefined;
  /** The bytes for the peer that wait in an outbox or are in flight. The last few KiB may be acknowledged a second late. */
  readonly queuedBytes: number;
  /** The most that this node keeps in flight to the peer on one lane. Further bytes wait in the outbox. */
  readonly inFlightBytesMax?: number;
  /** The bytes that the peer has acknowledged, including pieces of messages. It only grows, until `disconnect`. */
  readonly deliveredBytes: number;
  /** The bytes of messages that have arrived from the peer, including pieces. It only grows, until `disconnect`. */
  readonly receivedBytes: number;
}

/**
 * Called with every message of a channel. Messages from one sender arrive in order while its connection lasts. There is no
 * order between channels, between streams, or between urgent and other messages.
 */
export type Receiver<Message> = (from: NodeId, message: Message) => void;

/** Sends and receives the messages of one protocol. */
export interface Channel<Message> extends Disposable {
  readonly name: string;
  /**
   * Sends a message, which arrives at most once. Never blocks, and never throws because of the peer. Returns `false` if the
   * message was dropped here (unknown peer, full outbox); `true` does not mean that it will arrive.
   */
  send(to: NodeId, message: Message, options?: SendOptions): boolean;
  /** Sets the only receiver of this channel. Without a receiver, messages are dropped and counted. */
  receive(receiver: Receiver<Message>): void;
  /** Resolves as soon as the outbox for `to` has room. */
  drained(to: NodeId): Promise<void>;
  /**
   * Whether a living link is still busy with this channel: messages for the peer wait or have left in part, or one from the peer
   * has arrived in part. A late answer is then no reason to ask again. Small messages in flight need not count.
   */
  isTransferring?(peer: NodeId): boolean;
}

/** Connects a node to its peers. Protocols must tolerate that messages are dropped, delayed, duplicated and reordered. */
export interface Transport extends AsyncDisposable {
  readonly id: NodeId;
  /** The address at which peers reach this node, for instance `tcp://127.0.0.1:7101`. */
  readonly address: string;
  /** Whether peers must prove their ids. If false, any process that reaches the port can use any id. */
  readonly isSecured?: boolean;
  /** The socket implementation that is in use. Undefined for a transport without sockets, as in a simulation. */
  readonly sockets?: "net" | "libzmq";
  /**
   * Sets the address of a peer. A new address replaces the previous one, and the connection moves to the new address. A protocol
   * passes `isDiscovered`, so that the node does not become one of the host's `peers`, for which new groups wait.
   */
  connect(peer: NodeId, address: string, options?: { readonly isDiscovered?: boolean }): void;
  /**
   * Suggests an address that was stored earlier, for instance in a log. It is used only while no better address is known. Call
   * `connect` instead if a transport does not have this method.
   */
  suggest?(peer: NodeId, address: string): void;
  /**
   * Finds out the id of the node at an address, without connecting to the node. Asks until the node responds, by default for
   * 5,000 ms. Throws `NobodyAnsweredError`, `TransportClosedError`, the errors of `connect` for an invalid address, or the
   * signal's reason.
   */
  discover(address: string, wait?: Wait): Promise<NodeId>;
  /**
   * Calls `listener` each time a peer's address refuses a connection, as it does when the peer's process has ended. This is
   * only a hint: it may be wrong or late, and a failed machine or a partition causes none. Neither does a peer whose links
   * were closed because they were unused, until this node sends to it again. Returns a function that removes the listener.
   */
  onUnreachable?(listener: (peer: NodeId) => void): () => void;
  /**
   * Returns the current measurements for a peer, or undefined for an unknown peer and for this node. It sends nothing and opens
   * no connection. It allocates its result, so call it for each timer or batch, not for each message.
   */
  link?(peer: NodeId): LinkStatus | undefined;
  /**
   * Removes a peer: closes its connections and drops the messages in its outbox. Its next message makes it known again. A protocol
   * passes `isDiscovered`, so that the host's `peers` stay.
   */
  disconnect(peer: NodeId, options?: { readonly isDiscovered?: boolean }): void;
  /** Opens a channel. Throws `ChannelInUseError` if the name is in use on this transport. */
  open<Message>(name: string, codec: Codec<Message>, options?: ChannelOptions): Channel<Message>;
  /** The current values of named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
}
