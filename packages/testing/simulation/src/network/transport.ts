import { TransportClosedError } from "@coterie/node-kit/rpc";
import { encodeInto, FastWriter } from "@coterie/node-kit/wire";
import {
  type Channel,
  type ChannelOptions,
  type Codec,
  isNodeId,
  type LinkStatus,
  type NodeId,
  type Receiver,
  type SendOptions,
  type Transport,
  type Wait,
} from "@coterie/ports";
import { ChannelInUseError, InvalidNodeIdError, NobodyAnsweredError } from "@coterie/transport";
import { dropOversized, isOversized, type OutboxLimits } from "@coterie/transport/internal";
import type { WarningCode } from "../errors.ts";
import type { Machine } from "../machine.ts";
import type { Timeline } from "../time/timeline.ts";
import type { Lane, Network } from "./network.ts";

/** What the transport needs from its world. */
export interface TransportParts {
  readonly timeline: Timeline;
  readonly network: Network;
  readonly limits: OutboxLimits;
  /** Undefined if the world has no machine of this name. */
  machine(id: NodeId): Machine | undefined;
  /** Whether the world gives hints. */
  readonly hasHints?: boolean;
  /** Describes a message for the trace. Undefined without a trace. */
  readonly describe: ((channel: string, message: unknown) => string) | undefined;
}

/** Counters, with the same names as in the real transport. */
const noCounts = {
  recordsSent: 0,
  recordsReceived: 0,
  droppedUnknownPeer: 0,
  droppedOutboxFull: 0,
  droppedOversized: 0,
  droppedNoReceiver: 0,
  droppedMalformed: 0,
};
type Counts = typeof noCounts;

const scheme = "sim://";
/** How long to wait before asking again which node listens at an address. The question or its answer may have been lost. */
const askEveryMs = 500;

/**
 * After this many refused messages within one event, `drained` lets time pass even if the outbox has room. A loop that repeats a
 * message which can never be sent would otherwise freeze the world.
 */
const refusalsMax = 1_000;
const refusedPauseMs = 100;

/** The questions of one call of `discover`. A late answer to an earlier question ends the wait for the latest one. */
interface Search {
  end?: (found: NodeId) => void;
}

/** The `Transport` of one process over the simulated network. All machines of the world are connected from the start. */
export class SimulatedTransport implements Transport {
  readonly id: NodeId;
  readonly address: string;
  readonly #parts: TransportParts;
  readonly #machine: Machine;
  readonly #incarnation: number;
  readonly #channels = new Map<string, SimulatedChannel<unknown>>();
  readonly #forgotten = new Set<NodeId>();
  /** The peers whose addresses the program has given. */
  readonly #connected = new Set<NodeId>();
  readonly #writer = new FastWriter();
  isClosed = false;
  /** Functions that end the waits of `discover` and `drained`. */
  readonly #giveUp = new Set<() => void>();
  /** The messages that were refused within one event. */
  #refusals = { event: 0, count: 0 };
  readonly counts: Counts = { ...noCounts };
  readonly #unreachable = new Set<(peer: NodeId) => void>();
  /** Only in a world with hints. */
  declare readonly onUnreachable?: (listener: (peer: NodeId) => void) => () => void;

  constructor(parts: TransportParts, machine: Machine) {
    this.#parts = parts;
    this.#machine = machine;
    this.#incarnation = machine.incarnation;
    this.id = machine.id;
    this.address = simulatedAddress(machine.id);
    if (parts.hasHints)
      this.onUnreachable = (listener) => {
        this.#unreachable.add(listener);
        return () => void this.#unreachable.delete(listener);
      };
  }

  /** Tells this process that a peer seems to refuse connections. */
  hint(peer: NodeId): void {
    if (this.isClosed || this.#forgotten.has(peer)) return;
    for (const listener of [...this.#unreachable]) if (this.#unreachable.has(listener)) listener(peer);
  }

  get #alive(): boolean {
    return this.#machine.leads(this.#incarnation);
  }

  connect(peer: NodeId, _address: string): void {
    if (!isNodeId(peer)) throw new InvalidNodeIdError(peer);
    this.#forgotten.delete(peer);
    if (peer !== this.id) this.#connected.add(peer);
  }

  async discover(address: string, { signal, timeoutMs = 5_000 }: Wait = {}): Promise<NodeId> {
    const { timeline } = this.#parts;
    const until = timeline.now + timeoutMs;
    warnOfRealAddress(address);
    const search: Search = {};
    while (!this.isClosed) {
      signal?.throwIfAborted();
      const leftMs = until - timeline.now;
      if (leftMs <= 0) throw new NobodyAnsweredError(address, timeoutMs);
      const found = await this.#ask(address, Math.min(leftMs, askEveryMs), signal, search);
      if (found !== undefined) return found;
    }
    throw new TransportClosedError(this.id);
  }

  /** Asks once which node listens at an address. The question and its answer can be lost like any message. */
  #ask(
    address: string,
    forMs: number,
    signal: AbortSignal | undefined,
    search: Search,
  ): Promise<NodeId | undefined> {
    const { timeline, network, machine } = this.#parts;
    const asked = this.#machine;
    return new Promise<NodeId | undefined>((resolve) => {
      const end = (found?: NodeId): void => {
        this.#giveUp.delete(giveUp);
        signal?.removeEventListener("abort", giveUp);
        resolve(found);
      };
      search.end = end;
      const giveUp = (): void => end();
      timeline.schedule(timeline.now + forMs, "timer", asked, this.#incarnation, 0, giveUp);
      signal?.addEventListener("abort", giveUp, { once: true });
      this.#giveUp.add(giveUp);
      const target = machine(address.slice(scheme.length));
      if (target === undefined || !address.startsWith(scheme)) return;
      const bytes = new TextEncoder().encode(address);
      const text = (): string => `who listens at ${address}?`;
      network.carry(asked, target, "control", bytes, text, () => {
        const transport = target.host?.transport;
        if (transport === undefined || transport.isClosed) return;
        network.carry(target, asked, "control", bytes, text, () => {
          if (this.#alive) search.end?.(target.id);
        });
      });
    });
  }

  disconnect(peer: NodeId): void {
    this.#connected.delete(peer);
    this.#forgotten.add(peer);
    const target = this.#parts.machine(peer);
    if (target && this.#alive) this.#parts.network.disconnect(this.#machine, target);
  }

  isDisconnected(peer: NodeId): boolean {
    return this.#forgotten.has(peer);
  }

  link(peer: NodeId): LinkStatus | undefined {
    const target = this.#parts.machine(peer);
    if (target === undefined || peer === this.id || this.#forgotten.has(peer)) return undefined;
    return this.#parts.network.status(this.#machine, target);
  }

  open<Message>(name: string, codec: Codec<Message>, options?: ChannelOptions): Channel<Message> {
    if (this.isClosed) throw new TransportClosedError(this.id);
    if (this.#channels.has(name)) throw new ChannelInUseError(name, name);
    const channel = new SimulatedChannel(name, codec, options?.lane ?? "control", this);
    this.#channels.set(name, channel as unknown as SimulatedChannel<unknown>);
    return channel;
  }

  close(channel: { readonly name: string }): void {
    if ((this.#channels.get(channel.name) as unknown) === channel) this.#channels.delete(channel.name);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.counts, peers: this.#connected.size };
  }

  send<Message>(
    channel: SimulatedChannel<Message>,
    to: NodeId,
    message: Message,
    options?: SendOptions,
  ): boolean {
    if (this.isClosed || !this.#alive) return false;
    const target = this.#parts.machine(to);
    if (target === undefined || this.#forgotten.has(to)) {
      this.counts.droppedUnknownPeer++;
      return false;
    }
    const bytes = this.#encode(channel.codec, message);
    const { describe, network, limits } = this.#parts;
    if (isOversized(bytes.length, limits)) {
      dropOversized(bytes.length, limits, this.counts, options);
      return false;
    }
    const text = describe && (() => describe(channel.name, message));
    const { name } = channel;
    const from = this.id;
    const fate =
      to === from
        ? 0
        : this.#machine.step(this.#incarnation, "message", () => `send ${name} ${typeOf(message)}`);
    if (!this.#alive) return false;
    const deliver = (): void => target.host?.transport.arrive(from, name, bytes);
    const taken = network.carry(
      this.#machine,
      target,
      channel.lane,
      bytes,
      text,
      deliver,
      fate,
      name,
      options,
      options?.watcher && (() => options.watcher?.leaving?.(channel.codec, bytes, 0)),
    );
    if (taken) this.counts.recordsSent++;
    else this.counts.droppedOutboxFull++;
    return taken;
  }

  /** Called when a channel's `send` returns false. */
  refused(): void {
    const event = this.#parts.timeline.taken;
    if (this.#refusals.event !== event) this.#refusals = { event, count: 0 };
    this.#refusals.count++;
  }

  /** Each message gets its own bytes, because the writer may reuse its buffer. */
  #encode<Message>(codec: Codec<Message>, message: Message): Uint8Array {
    try {
      encodeInto(codec, message, this.#writer);
    } catch (error) {
      this.#writer.rewind(0);
      throw error;
    }
    return this.#writer.cut();
  }

  /** Called when a message arrives at this process. As in the real transport, a disconnected peer is heard, and known again. */
  arrive(from: NodeId, name: string, bytes: Uint8Array): void {
    if (this.isClosed) return;
    this.#forgotten.delete(from);
    const channel = this.#channels.get(name);
    if (channel === undefined) {
      this.counts.droppedNoReceiver++;
      return;
    }
    channel.arrive(from, bytes, this.counts);
  }

  isTransferring(peer: NodeId, channel: string): boolean {
    const target = this.#parts.machine(peer);
    return target !== undefined && this.#parts.network.isTransferring(this.#machine, target, channel);
  }

  async drained(to: NodeId, lane: Lane): Promise<void> {
    const { timeline, network } = this.#parts;
    const target = this.#parts.machine(to);
    const roomAt = (): number =>
      target === undefined || target === this.#machine || this.isClosed
        ? timeline.now
        : network.roomAt(this.#machine, target, lane);
    const { event, count } = this.#refusals;
    if (event === timeline.taken && count >= refusalsMax && roomAt() <= timeline.now) {
      this.#refusals.count = 0;
      await this.#waitUntil(timeline.now + refusedPauseMs);
    }
    while (roomAt() > timeline.now) await this.#waitUntil(roomAt());
  }

  /** Closing the transport ends the wait early. */
  #waitUntil(at: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#giveUp.delete(end);
        resolve();
      };
      this.#giveUp.add(end);
      this.#parts.timeline.schedule(at, "world", this.#machine, this.#incarnation, 0, end);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isClosed = true;
    this.#channels.clear();
    for (const giveUp of this.#giveUp) giveUp();
  }
}

/** The type of a message, as far as the usual fields tell it. */
function typeOf(message: unknown, depth = 5): string {
  if (typeof message !== "object" || message === null || ArrayBuffer.isView(message) || depth === 0)
    return "";
  const { $case, case: oneOf, method, type, kind } = message as Record<string, unknown>;
  const own = $case ?? oneOf ?? method ?? type ?? kind;
  if (typeof own === "string") return own;
  return Object.values(message).reduce<string>((found, part) => found || typeOf(part, depth - 1), "");
}

let hasWarnedOfAddress = false;

/** Warns once for each process, because a test may build thousands of worlds. */
function warnOfRealAddress(address: string): void {
  if (hasWarnedOfAddress || !address.startsWith("tcp://")) return;
  hasWarnedOfAddress = true;
  globalThis.process?.emitWarning?.(
    `No simulated node listens at ${address}. Use nodes.map(simulatedAddress) as the seeds in a simulation.`,
    { code: "SIMULATION_REAL_ADDRESS" satisfies WarningCode },
  );
}

/** The address of a simulated node, such as `sim://n1`. The seeds of gossip are `nodes.map(simulatedAddress)`. */
export function simulatedAddress(id: NodeId): string {
  return `${scheme}${id}`;
}

class SimulatedChannel<Message> implements Channel<Message> {
  readonly name: string;
  readonly codec: Codec<Message>;
  readonly lane: Lane;
  readonly #transport: SimulatedTransport;
  #receiver: Receiver<Message> | undefined;
  #closed = false;

  constructor(name: string, codec: Codec<Message>, lane: Lane, transport: SimulatedTransport) {
    this.name = name;
    this.codec = codec;
    this.lane = lane;
    this.#transport = transport;
  }

  send(to: NodeId, message: Message, options?: SendOptions): boolean {
    if (!this.#closed && this.#transport.send(this, to, message, options)) return true;
    this.#transport.refused();
    return false;
  }

  receive(receiver: Receiver<Message>): void {
    this.#receiver = receiver;
  }

  isTransferring(peer: NodeId): boolean {
    return this.#transport.isTransferring(peer, this.name);
  }

  drained(to: NodeId): Promise<void> {
    return this.#transport.drained(to, this.lane);
  }

  arrive(from: NodeId, bytes: Uint8Array, counts: Counts): void {
    if (this.#receiver === undefined) {
      counts.droppedNoReceiver++;
      return;
    }
    let message: Message;
    try {
      message = this.codec.decode(bytes);
    } catch {
      // A message from another protocol version may be malformed. It is counted and dropped, as in the real transport.
      counts.droppedMalformed++;
      return;
    }
    counts.recordsReceived++;
    this.#receiver(from, message);
  }

  [Symbol.dispose](): void {
    this.#closed = true;
    this.#transport.close(this);
  }
}
