import {
  type Closable,
  closable,
  type Driver,
  drive,
  Events,
  type Host,
  type NodeId,
  nextOpening,
  OptionError,
  processIdOf,
  requireHost,
} from "@coterie/host";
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
  /** Number of messages of the group that were lost before this one. */
  readonly missed: number;
}

/** Groups that any node can join and send to. Messages are distributed along a tree of nodes. */
export interface Multicast<Message> extends AsyncDisposable {
  /**
   * Calls `listener` at most once for each message to a group. Returns a function that leaves the group. Throws `OptionError`,
   * `StoppedError`.
   */
  join(group: string, listener: (message: Message, origin: Origin) => void): () => void;
  /** Sends to all members of a group. The sender need not be a member. Throws like `join`, and `ValueTooLargeError`. */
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

class MulticastNode<Message> implements Multicast<Message> {
  readonly #host: Host;
  readonly #settings: ReturnType<typeof multicastSettingsOf<Message>>;
  readonly #core: MulticastCore;
  readonly #driver: Driver;
  readonly #events: Events<Record<string, Delivery>> = new Events();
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
    this.#driver = drive<MulticastMessage, never, Delivery>(host, {
      name: channel,
      core: this.#core,
      channel: host.transport.open(channel, multicastCodec(groupLengthMax, messageBytesMax), {
        lane: "bulk",
        droppable: true,
      }),
      persist: async () => {},
      perform: (delivery) => this.#events.emit(delivery.group, delivery),
      mergesData: true,
      metrics: () => this.metrics(),
      description: { ...multicastDescription, label: ["multicast", name] },
    });
  }

  join(group: string, listener: (message: Message, origin: Origin) => void): () => void {
    this.#check(group);
    const stop = this.#events.on(group, ({ payload, from, missed }) => {
      const read = this.#read(payload);
      if (read) listener(read.message, { from, missed });
    });
    this.#core.join(group, this.#host.clock.now());
    this.#driver.touch();
    return () => {
      stop();
      if (this.#events.count(group) > 0) return;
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
    this.#core.send(group, payload, this.#host.clock.now());
    this.#driver.touch();
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#core.metrics(), undecodable: this.#undecodable };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#driver[Symbol.dispose]();
  }

  #check(group: string): void {
    if (typeof group !== "string" || group === "" || group.length > groupLengthMax)
      throw new OptionError(`The name of a group must have 1 to ${groupLengthMax} characters.`);
    this.#driver.demandRunning();
  }

  /** Decodes a message. Messages from other nodes that cannot be decoded are counted and skipped. */
  #read(payload: Uint8Array): { readonly message: Message } | undefined {
    try {
      return { message: this.#settings.codec.decode(payload) };
    } catch {
      this.#undecodable++;
      return undefined;
    }
  }
}
