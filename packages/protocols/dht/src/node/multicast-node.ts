import {
  BusyError,
  type Closable,
  closable,
  type Driver,
  drive,
  guarded,
  HoldingChannel,
  type Host,
  nextOpening,
  processIdOf,
  requireHost,
} from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { checkedDelay } from "../callbacks.ts";
import { type Delivery, MulticastCore } from "../core/multicast/multicast-core.ts";
import { ValueTooLargeError } from "../errors.ts";
import type { MulticastMessage } from "../gen/dht.ts";
import { type MulticastOptions, multicastSettingsOf } from "../options.ts";
import { multicastCodec } from "./codecs.ts";
import { multicastDescription } from "./dht-metrics.ts";
import { membersOf } from "./validate-members.ts";

/** Where a message comes from. */
export interface Origin {
  readonly from: NodeId;
  /** Number of messages of the group that were lost before this one, on their way from the root of the tree. */
  readonly missed: number;
}

/** Groups that any node can join and send to. Messages are distributed along a tree of nodes. */
export interface Multicast<Message> extends AsyncDisposable {
  /**
   * Calls `listener` at most once for each message to a group. Returns a function that leaves the group. If the codec
   * returns views of its input, listeners share those bytes and must not change them. Throws `OptionError`, `StoppedError`.
   */
  join(group: string, listener: (message: Message, origin: Origin) => void): () => void;
  /**
   * Sends to all members of a group. The sender need not be a member. Throws `BusyError` while too many messages wait,
   * `ValueTooLargeError`, and like `join`.
   */
  send(group: string, message: Message): void;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** Throws `OptionError`. */
export function createMulticast<Message = unknown>(
  host: Host,
  options: MulticastOptions<Message>,
): Multicast<Message> & Closable {
  requireHost("createMulticast", host);
  return closable(new MulticastNode(host, options));
}

const groupLengthMax = 256;
/** `HoldingChannel` drops messages once it holds this much for a peer. */
const backlogBytesMax = 128 * 2 ** 20;
/** The last part of that room, which the groups share. */
const reserveBytes = 4 * 2 ** 20;
/** The memory of a held message besides its group and payload. */
const overheadBytes = 400;

/** The objects of a message take about 272 bytes. */
const bytesOf = ({ group, kind }: MulticastMessage): number =>
  272 + group.length + (kind?.$case === "post" || kind?.$case === "parcel" ? kind.value.payload.length : 0);

/** A subscription would expire while its renewal waits, so a copy goes ahead. The original keeps its order with posts. */
class SubscriptionsFirst extends HoldingChannel<MulticastMessage> {
  /** The backlogs before the current turn's first joins. Otherwise many joins would cause their own copies. */
  readonly #backlogs: Map<NodeId, boolean> = new Map();

  #hadBacklog(to: NodeId): boolean {
    if (this.#backlogs.size === 0) void Promise.resolve().then(() => this.#backlogs.clear());
    if (!this.#backlogs.has(to)) this.#backlogs.set(to, this.hasBacklog(to));
    return this.#backlogs.get(to)!;
  }

  protected override groupOf({ group }: MulticastMessage): string {
    return group;
  }

  override send(to: NodeId, message: MulticastMessage): boolean {
    if (message.kind?.$case === "join" && this.#hadBacklog(to)) super.send(to, message, { urgent: true });
    return super.send(to, message);
  }
}

class MulticastNode<Message> implements Multicast<Message> {
  readonly #host: Host;
  readonly #settings: ReturnType<typeof multicastSettingsOf<Message>>;
  readonly #core: MulticastCore;
  readonly #driver: Driver;
  readonly #channel: HoldingChannel<MulticastMessage>;
  readonly #listeners: Map<string, Set<(delivery: Delivery) => void>> = new Map();
  /** What each group has sent since the backlog reached the reserve. */
  readonly #reserved: Map<string, number> = new Map();
  /** What was sent in this turn, and has not reached the channel yet. */
  #turnBytes = 0;
  #undecodable = 0;

  constructor(host: Host, options: MulticastOptions<Message>) {
    this.#host = host;
    this.#settings = multicastSettingsOf(options);
    const { name, members, refreshIntervalMs, messageBytesMax } = this.#settings;
    this.#core = new MulticastCore({
      self: host.id,
      members: membersOf(members),
      processId: `${host.id}#${host.epoch}.${processIdOf(nextOpening(host, `multicast:${name}`))}`,
      refreshIntervalMs,
      delay: options.delay && checkedDelay(options.delay),
    });
    const channel = `multicast:${name}`;
    const wire = multicastCodec(groupLengthMax, messageBytesMax);
    const opened = host.transport.open(channel, wire, { lane: "bulk", droppable: true });
    this.#channel = new SubscriptionsFirst(host, opened, bytesOf);
    this.#driver = drive<MulticastMessage, never, Delivery>(host, {
      name: channel,
      core: this.#core,
      channel: this.#channel,
      persist: async () => {},
      perform: (delivery) => this.#deliver(delivery),
      metrics: () => this.metrics(),
      description: { ...multicastDescription, label: ["multicast", name] },
    });
  }

  join(group: string, listener: (message: Message, origin: Origin) => void): () => void {
    this.#check(group);
    // A message that cannot be decoded passes its count on to the next one.
    let unreported = 0;
    const own = (delivery: Delivery): void => {
      const read = this.#read(delivery.payload);
      const missed = unreported + delivery.missed;
      unreported = read ? 0 : missed;
      // `guarded` needs the promise of an async listener.
      return read && listener(read.message, { from: delivery.from, missed });
    };
    const listeners = this.#listeners.get(group) ?? new Set();
    this.#listeners.set(group, listeners.add(own));
    this.#core.join(group, this.#host.clock.now());
    this.#driver.touch();
    return () => {
      if (!listeners.delete(own) || listeners.size > 0) return;
      this.#listeners.delete(group);
      this.#core.leave(group);
      this.#driver.touch();
    };
  }

  send(group: string, message: Message): void {
    this.#check(group);
    const payload = this.#settings.codec.encode(message).finish();
    const { messageBytesMax } = this.#settings;
    if (payload.length > messageBytesMax)
      throw new ValueTooLargeError(payload.length, messageBytesMax, "messageBytesMax");
    this.#admit(group, overheadBytes + group.length + payload.length);
    this.#core.send(group, payload, this.#host.clock.now());
    this.#driver.touch();
  }

  /** Throws `BusyError` before the channel would drop a message. The backlog of a stalled peer does not count. */
  #admit(group: string, bytes: number): void {
    const roomBytes = backlogBytesMax - this.#channel.heldBytes - this.#turnBytes;
    if (roomBytes > reserveBytes) this.#reserved.clear();
    else {
      // A group may take half of the room, so that it cannot shut out the others.
      const reserved = (this.#reserved.get(group) ?? 0) + bytes;
      if (reserved > roomBytes / 2)
        throw new BusyError(
          `Too many multicast messages are waiting, so this one to "${group}" was not sent. Wait a moment and send it again.`,
        );
      this.#reserved.set(group, reserved);
    }
    if (this.#turnBytes === 0) void Promise.resolve().then(() => (this.#turnBytes = 0));
    this.#turnBytes += bytes;
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#core.metrics(), undecodable: this.#undecodable, dropped_total: this.#channel.dropped };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The driver would discard the messages of this turn without counting them.
    if (!this.#host.failed.aborted)
      for (const effect of this.#core.drain())
        if (effect.type === "send") this.#channel.send(effect.to, effect.message);
    this.#driver[Symbol.dispose]();
  }

  #check(group: string): void {
    if (typeof group !== "string" || group === "" || group.length > groupLengthMax)
      throw new OptionError(`The name of a group must have 1 to ${groupLengthMax} characters.`);
    this.#driver.demandRunning();
  }

  #deliver(delivery: Delivery): void {
    const listeners = this.#listeners.get(delivery.group) ?? new Set();
    // A listener may leave and join again. In the live set, it would then be called without end.
    for (const listener of [...listeners])
      if (listeners.has(listener)) guarded(`A listener of "${delivery.group}"`, () => listener(delivery));
  }

  /** Decodes a message. Messages from other nodes that cannot be decoded are counted and skipped. */
  #read(payload: Uint8Array): { readonly message: Message } | undefined {
    try {
      // Decoded bytes can be views, which a listener may change while the message is still held for a child.
      const bytes = this.#channel.isHolding ? new Uint8Array(payload) : payload;
      return { message: this.#settings.codec.decode(bytes) };
    } catch {
      this.#undecodable++;
      return undefined;
    }
  }
}
