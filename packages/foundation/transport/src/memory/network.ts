import { type Closable, closable } from "@coterie/node-kit";
import { type AllowUndefined, refuseUnknown } from "@coterie/options";
import type { Channel, ChannelOptions, Codec, NodeId, SendOptions, Transport, Wait } from "@coterie/ports";
import { isNodeId } from "@coterie/ports";
import { Channels, type MessageSender, type OpenChannel } from "../channels.ts";
import {
  AddressInUseError,
  InvalidNodeIdError,
  InvalidOptionError,
  NobodyAnsweredError,
  PeerRefusedError,
  TransportClosedError,
} from "../errors.ts";
import { type Encounter, type Greeting, greetingOf, judge, refuseAsyncGreeting } from "../greeting.ts";
import { Counters } from "../metrics.ts";
import type { ZmqTransportOptions } from "../options.ts";
import { FlushQueue } from "../outbox/flush-queue.ts";
import { type OutboxLimits, type OutboxOptions, outboxLimits } from "../outbox/outbox.ts";
import { RefusedPeers } from "../refused-peers.ts";
import type { SealedFrame } from "../wire/frame.ts";
import { MemoryLink } from "./link.ts";

export interface MemoryTransportOptions
  extends OutboxOptions,
    Pick<ZmqTransportOptions, "onError" | "greeting" | "onRefused"> {
  /** The address of the transport in its network. Default: `memory://` and its id. */
  readonly listen?: string;
}

/** A network within this process. Messages are encoded and decoded, as over a real network. */
export interface MemoryNetwork {
  /** Creates a transport. Throws `AddressInUseError` if another open transport has the same address. */
  transport(id: NodeId, options?: MemoryTransportOptions): Transport;
}

/** What `memoryNetwork` returns. */
export type MemoryNetworkHandle = {
  /** Creates a transport. Throws `AddressInUseError` if another open transport has the same address. */
  transport(id: NodeId, options?: AllowUndefined<MemoryTransportOptions>): Transport & Closable;
};

const optionNames: Record<keyof MemoryTransportOptions, true> = {
  listen: true,
  outboxBytesMax: true,
  outboxRecordsMax: true,
  recordBytesMax: true,
  frameBytesTarget: true,
  onError: true,
  greeting: true,
  onRefused: true,
};

/** Creates a network. Transports of different networks cannot reach each other. */
export function memoryNetwork(): MemoryNetworkHandle {
  const listening = new Map<string, MemoryTransport>();
  return {
    transport(id, options = {}) {
      if (!isNodeId(id)) throw new InvalidNodeIdError(id);
      refuseUnknown("transport", options, optionNames, InvalidOptionError);
      refuseAsyncGreeting(options.greeting);
      const address = options.listen ?? `memory://${id}`;
      if (listening.has(address)) throw new AddressInUseError(address);
      const transport = new MemoryTransport(id, address, listening, options as MemoryTransportOptions);
      listening.set(address, transport);
      return closable(transport);
    },
  };
}

/** How often `discover` checks whether a transport with the address has been opened. */
const discoverEveryMs = 5;

class MemoryTransport implements Transport, MessageSender {
  readonly id: NodeId;
  readonly address: string;
  readonly #listening: Map<string, MemoryTransport>;
  readonly #limits: OutboxLimits;
  readonly #counters = new Counters();
  readonly #channels: Channels;
  readonly #flushQueue = new FlushQueue();
  readonly #links = new Map<NodeId, { address: string; link: MemoryLink }>();
  readonly #greeting: Greeting | undefined;
  readonly #refused: RefusedPeers;
  /** Functions that end the pauses of `discover`. */
  readonly #pauses = new Set<() => void>();
  #closed = false;

  constructor(
    id: NodeId,
    address: string,
    listening: Map<string, MemoryTransport>,
    options: MemoryTransportOptions,
  ) {
    this.id = id;
    this.address = address;
    this.#listening = listening;
    this.#limits = outboxLimits(options);
    this.#channels = new Channels(this, this.#counters, options.onError);
    this.#greeting = options.greeting;
    this.#refused = new RefusedPeers(options.onRefused);
    this.connect(id, address);
  }

  connect(peer: NodeId, address: string): void {
    if (!isNodeId(peer)) throw new InvalidNodeIdError(peer);
    if (this.#closed || this.#links.get(peer)?.address === address) return;
    this.disconnect(peer);
    const reached = (): MemoryTransport | undefined => {
      const listener = this.#listening.get(address);
      return listener?.id === peer ? listener : undefined;
    };
    // The peer's transport that has exchanged greetings with this one. A restarted peer has a new transport.
    let greeted: MemoryTransport | undefined;
    const link = new MemoryLink(this.#limits, this.#flushQueue, this.#counters, {
      admits: () => {
        const other = reached();
        if (other === undefined || other === this || other === greeted) return true;
        // Each end decides whether it admits the other, and a refusal is reported at both.
        if (!other.#admits(this, "comes") || !this.#admits(other, "admits")) return false;
        greeted = other;
        return true;
      },
      isAbsent: () => reached() === undefined,
      deliver: (frame) => {
        const other = reached();
        if (other !== undefined) other.#accept(this, frame);
      },
    });
    this.#links.set(peer, { address, link });
  }

  async discover(address: string, { signal, timeoutMs = 5_000 }: Wait = {}): Promise<NodeId> {
    const until = performance.now() + timeoutMs;
    for (;;) {
      signal?.throwIfAborted();
      if (this.#closed) throw new TransportClosedError(this.id);
      const found = this.#listening.get(address);
      if (found !== undefined) {
        const reason = found === this ? undefined : this.#judge(found, "found");
        if (reason !== undefined) throw new PeerRefusedError(found.id, address, reason);
        return found.id;
      }
      if (performance.now() >= until) throw new NobodyAnsweredError(address, timeoutMs);
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = setTimeout(resolve, discoverEveryMs);
      this.#pauses.add(resolve);
      await promise;
      this.#pauses.delete(resolve);
      clearTimeout(timer);
    }
  }

  disconnect(peer: NodeId): void {
    this.#links.get(peer)?.link.close();
    this.#links.delete(peer);
  }

  open<Message>(name: string, codec: Codec<Message>, options?: ChannelOptions): Channel<Message> {
    if (this.#closed) throw new TransportClosedError(this.id);
    return this.#channels.open(name, codec, options);
  }

  send<Message>(to: NodeId, channel: OpenChannel<Message>, message: Message, options?: SendOptions): boolean {
    const link = this.#links.get(to)?.link;
    if (link === undefined) {
      this.#counters.droppedUnknownPeer++;
      return false;
    }
    const queued = link.outbox.push(channel, message, this.#counters, options);
    if (queued) link.notify();
    return queued;
  }

  drained(to: NodeId): Promise<void> | undefined {
    return this.#links.get(to)?.link.outbox.drained();
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#counters.snapshot({ peers: this.#links.size });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#closed) return;
    for (const { link } of this.#links.values()) link.flush();
    this.#closed = true;
    for (const peer of [...this.#links.keys()]) this.disconnect(peer);
    this.#listening.delete(this.address);
    for (const end of this.#pauses) end();
  }

  #admits(other: MemoryTransport, how: Encounter): boolean {
    const reason = this.#judge(other, how);
    if (reason === undefined) other.#refused.admit(this.id, "there");
    else {
      other.#counters.refusedThere++;
      other.#refused.refuse({ peer: this.id, address: this.address, reason, by: "there" });
    }
    return reason === undefined;
  }

  /** Returns the reason for refusing the other node, or undefined to admit it. */
  #judge(other: MemoryTransport, how: Encounter): string | undefined {
    const { id: peer, address } = other;
    const reason = judge(this.#greeting, peer, greetingOf(other.#greeting), how, address);
    if (reason === undefined) this.#refused.admit(peer, "here");
    else {
      this.#counters.refusedHere++;
      this.#refused.refuse({ peer, address, reason, by: "here" });
    }
    return reason;
  }

  /** Connects to the sender if necessary, so that receivers can reply. */
  #accept(from: MemoryTransport, { bytes, lent }: SealedFrame): void {
    if (this.#closed) return;
    if (!this.#links.has(from.id)) this.connect(from.id, from.address);
    this.#channels.deliver(from.id, bytes, lent);
  }
}
