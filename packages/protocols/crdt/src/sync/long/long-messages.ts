import type { AllowUndefined } from "@coterie/clocks";
import { checkOptions, describe } from "../../arguments.ts";
import { refuseAsync, syncResult } from "../../callbacks.ts";
import { CorruptBytesError, InvalidArgumentError } from "../../errors.ts";
import { type BytesChannel, type Closable, requireHost, type SyncHost } from "../channel.ts";
import {
  decodeFrame,
  encodeFrame,
  type Frame,
  type Have,
  type Part,
  sameId,
  type TransferId,
} from "./frames.ts";
import { Incoming, neededBytes, overheadBytes } from "./incoming.ts";
import { Outgoing } from "./outgoing.ts";

const OPTIONS = [
  "partBytes",
  "messageBytesMax",
  "heldBytesMax",
  "sendingMax",
  "retryMs",
  "silenceMs",
  "accept",
];

/** Maximum number of peers for which the last completed message is remembered. */
const finishedMax = 1024;

export interface LongMessagesOptions {
  /** Longer messages are split into parts of this size. Default 65,536 bytes. */
  readonly partBytes?: number;
  /** Longer messages are neither sent nor received. Default 67,108,864 bytes. */
  readonly messageBytesMax?: number;
  /**
   * Maximum memory for incomplete messages from all peers, in bytes. Each part counts 256 bytes more than its size. A message
   * that can never fit is refused. Default: enough for two messages of `messageBytesMax` in parts of `partBytes`.
   */
  readonly heldBytesMax?: number;
  /** Maximum number of long messages being sent at the same time, with at most one to each peer. Default 16. */
  readonly sendingMax?: number;
  /** If no acknowledgement arrives within this time, parts are sent again. The time increases each time. Default 200. */
  readonly retryMs?: number;
  /** If nothing is received from a peer for this time, messages to and from the peer are abandoned. Default 10,000. */
  readonly silenceMs?: number;
  /** Returns whether to accept messages from a peer. By default, all are accepted. */
  readonly accept?: (from: string) => boolean;
}

/** A channel for messages of any length, on top of a channel for short messages. */
export interface LongMessages extends BytesChannel, Disposable {
  /**
   * Returns false if the message was not sent because it is too long, too many long messages are being sent, a long message to
   * this peer is still being sent, or the channel dropped the message. A long message can still be lost if its peer fails.
   */
  send(to: string, message: Uint8Array): boolean;
  /** Whether a long message to a peer is still being sent. */
  sending(to: string): boolean;
  /** Whether a long message is arriving from a peer; by default, from any peer. */
  receiving(from?: string): boolean;
  /** Abandons long messages to and from a peer. */
  forget(peer: string): void;
  /**
   * Counters for parts (`partsSent`, `partsRepeated`, `partsReceived`, `partsDropped`), long messages (`longSent`,
   * `longReceived`, `longAbandoned`, `longRefused`) and rejected messages (`oversized`, `malformed`); the gauges `sending` and
   * `heldBytes`.
   */
  metrics(): Readonly<Record<string, number>>;
}

/** What `createLongMessages` returns. */
export type LongMessagesHandle = LongMessages & Closable;

/**
 * Sends short messages as they are, and long messages in parts. Each part is repeated until it is acknowledged. Long messages
 * arrive completely and once, or not at all. The receiver's memory is limited by the parts that have arrived, not by the
 * announced length.
 */
export function createLongMessages(
  host: SyncHost,
  channel: BytesChannel,
  options: AllowUndefined<LongMessagesOptions> = {},
): LongMessagesHandle {
  requireHost("createLongMessages", host);
  return new Long(host, channel, options as LongMessagesOptions);
}

class Long implements LongMessages {
  readonly #clock: SyncHost["clock"];
  readonly #channel: BytesChannel;
  readonly #options: Required<LongMessagesOptions>;
  readonly #incarnation: number;
  #number = 0;
  readonly #outgoing = new Map<string, Outgoing>();
  readonly #incoming = new Map<string, Incoming>();
  /** Each peer's last completed message. Late parts of this message are acknowledged and dropped. */
  readonly #finished = new Map<string, TransferId>();
  #receiver: (from: string, message: Uint8Array) => void = () => {};
  #heldBytes = 0;
  #wakeMs = Number.POSITIVE_INFINITY;
  #cancel: (() => void) | undefined;
  #closed = false;
  readonly #counts = {
    partsSent: 0,
    partsRepeated: 0,
    partsReceived: 0,
    partsDropped: 0,
    longSent: 0,
    longReceived: 0,
    longAbandoned: 0,
    longRefused: 0,
    oversized: 0,
    malformed: 0,
  };

  constructor(host: SyncHost, channel: BytesChannel, options: LongMessagesOptions) {
    checkOptions(options, OPTIONS);
    refuseAsync("accept", options.accept);
    const { messageBytesMax = 1 << 26 } = options;
    const given = {
      partBytes: options.partBytes ?? 1 << 16,
      messageBytesMax,
      heldBytesMax: options.heldBytesMax ?? Number.POSITIVE_INFINITY,
      sendingMax: options.sendingMax ?? 16,
      retryMs: options.retryMs ?? 200,
      silenceMs: options.silenceMs ?? 10_000,
      accept: options.accept ?? (() => true),
    };
    for (const [name, value] of Object.entries(given))
      if (typeof value !== "function" && !(typeof value === "number" && value >= 1))
        throw new InvalidArgumentError(`${name} must be a number of at least 1, not ${describe(value)}.`);
    if (!Number.isSafeInteger(given.partBytes))
      throw new InvalidArgumentError(`partBytes must be a whole number, not ${given.partBytes}.`);
    const heldBytesMax = options.heldBytesMax ?? 2 * neededBytes(messageBytesMax, given.partBytes);
    this.#options = { ...given, heldBytesMax };
    this.#clock = host.clock;
    this.#channel = channel;
    // A random incarnation, because parts sent before a restart may still arrive.
    this.#incarnation = Math.floor(host.random.float() * 2 ** 32);
    channel.receive((from, message) => this.#take(from, message));
  }

  receiving(from?: string): boolean {
    // Ignore messages without recent parts: a late part of an old message does not mean that more parts will follow.
    const sinceMs = this.#clock.now() - 5 * this.#options.retryMs;
    for (const [peer, { lastSeenMs }] of this.#incoming)
      if ((from ?? peer) === peer && (lastSeenMs >= sinceMs || this.#channel.isTransferring?.(peer)))
        return true;
    return false;
  }

  sending(to: string): boolean {
    return this.#outgoing.has(to);
  }

  send(to: string, message: Uint8Array): boolean {
    const { partBytes, messageBytesMax, sendingMax, retryMs, silenceMs } = this.#options;
    if (this.#closed) return false;
    if (message.length > messageBytesMax) {
      this.#counts.oversized++;
      return false;
    }
    if (message.length <= partBytes) return this.#write(to, { kind: "whole", bytes: message });
    if (this.#outgoing.has(to) || this.#outgoing.size >= sendingMax) return false;
    const id = { incarnation: this.#incarnation, number: this.#number++ };
    const now = this.#clock.now();
    // Most parts are sent later, when the caller may have reused its buffer.
    const copy = new Uint8Array(message);
    const outgoing = new Outgoing(id, copy, partBytes, { retryMs, retryMaxMs: silenceMs / 8 }, now);
    this.#outgoing.set(to, outgoing);
    this.#sendParts(to, outgoing.next(now));
    this.#schedule();
    return true;
  }

  receive(receiver: (from: string, message: Uint8Array) => void): void {
    this.#receiver = receiver;
  }

  forget(peer: string): void {
    this.#outgoing.delete(peer);
    this.#finished.delete(peer);
    this.#drop(peer);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts, sending: this.#outgoing.size, heldBytes: this.#heldBytes };
  }

  async close(): Promise<void> {
    this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#closed = true;
    this.#cancel?.();
    this.#cancel = undefined;
    for (const peer of [...this.#outgoing.keys(), ...this.#incoming.keys()]) this.forget(peer);
  }

  #take(from: string, message: Uint8Array): void {
    if (this.#closed || !syncResult("accept", this.#options.accept(from))) return;
    let frame: Frame;
    try {
      frame = decodeFrame(message);
    } catch (error) {
      // Invalid bytes are the fault of the peer or the network, so count and drop them. Other errors are bugs.
      if (!(error instanceof CorruptBytesError)) throw error;
      this.#counts.malformed++;
      return;
    }
    if (frame.kind === "whole") this.#receiver(from, frame.bytes);
    else if (frame.kind === "part") this.#takePart(from, frame);
    else this.#takeAnswer(from, frame);
  }

  #takeAnswer(from: string, frame: Have | { readonly kind: "refused"; readonly id: TransferId }): void {
    const now = this.#clock.now();
    const outgoing = this.#outgoing.get(from);
    if (outgoing === undefined || !sameId(outgoing.id, frame.id)) return;
    if (frame.kind === "refused") {
      this.#counts.longRefused++;
      this.#outgoing.delete(from);
    } else if (outgoing.have(frame, now)) {
      if (outgoing.done) {
        this.#counts.longSent++;
        this.#outgoing.delete(from);
      } else this.#sendParts(from, outgoing.next(now));
    }
    this.#schedule();
  }

  #takePart(from: string, part: Part): void {
    const { messageBytesMax, heldBytesMax } = this.#options;
    this.#counts.partsReceived++;
    const finished = this.#finished.get(from);
    if (
      finished !== undefined &&
      finished.incarnation === part.id.incarnation &&
      part.id.number <= finished.number
    ) {
      // The sender repeats the part because it has not received the last acknowledgement.
      this.#write(from, { kind: "have", id: part.id, base: Math.ceil(part.length / part.size), mask: 0 });
      return;
    }
    if (part.length > messageBytesMax || neededBytes(part.length, part.size) > heldBytesMax) {
      this.#write(from, { kind: "refused", id: part.id });
      return;
    }
    const incoming = this.#begin(from, part);
    if (incoming === undefined) {
      this.#counts.partsDropped++;
      return;
    }
    const cost = incoming.cost(part);
    if (cost === 0 || this.#heldBytes + cost > heldBytesMax) this.#counts.partsDropped++;
    else {
      incoming.take(part, this.#clock.now());
      this.#heldBytes += cost;
    }
    // A synchronous channel may deliver the remaining parts during the write.
    const { complete } = incoming;
    this.#write(from, incoming.have());
    if (complete) this.#finish(from, incoming);
    this.#schedule();
  }

  /** The message to which a part belongs. Undefined if a later message is already arriving, or if there is no memory left. */
  #begin(from: string, part: Part): Incoming | undefined {
    const known = this.#incoming.get(from);
    if (known !== undefined) {
      if (sameId(known.id, part.id)) return known;
      // A sender starts a message only after abandoning the previous one. Of two incarnations, the last to arrive counts.
      if (known.id.incarnation === part.id.incarnation && part.id.number < known.id.number) return undefined;
      this.#drop(from);
      this.#counts.longAbandoned++;
    }
    if (this.#heldBytes + overheadBytes > this.#options.heldBytesMax) return undefined;
    const incoming = new Incoming(part, this.#clock.now());
    this.#incoming.set(from, incoming);
    this.#heldBytes += incoming.heldBytes;
    return incoming;
  }

  #finish(from: string, incoming: Incoming): void {
    this.#counts.longReceived++;
    this.#finished.delete(from);
    this.#finished.set(from, incoming.id);
    if (this.#finished.size > finishedMax) this.#finished.delete(this.#finished.keys().next().value!);
    const message = incoming.message();
    this.#drop(from);
    this.#receiver(from, message);
  }

  #drop(from: string): void {
    this.#heldBytes -= this.#incoming.get(from)?.heldBytes ?? 0;
    this.#incoming.delete(from);
  }

  #sendParts(to: string, parts: Iterable<Part>): void {
    for (const part of parts) {
      // The outbox is full. The other parts are sent later.
      if (!this.#write(to, part)) break;
      this.#counts.partsSent++;
    }
  }

  #write(to: string, frame: Frame): boolean {
    return this.#channel.send(to, encodeFrame(frame));
  }

  #schedule(): void {
    let dueMs = Number.POSITIVE_INFINITY;
    // Wake often, to be able to tell a pause of this process from the silence of a peer.
    if (this.#outgoing.size + this.#incoming.size > 0)
      dueMs = this.#clock.now() + this.#options.silenceMs / 8;
    for (const { retryAtMs } of this.#outgoing.values()) dueMs = Math.min(dueMs, retryAtMs);
    // Keep a timer that is too early: waking without a reason is cheaper than setting a new timer for every part.
    if (this.#closed || dueMs >= this.#wakeMs) return;
    this.#cancel?.();
    this.#wakeMs = dueMs;
    this.#cancel = Number.isFinite(dueMs) ? this.#clock.wake(dueMs, () => this.#advance()) : undefined;
  }

  /** Parts that wait in a busy link are not lost, and their peer is not silent. */
  #waitForSlowLinks(now: number): void {
    for (const [peer, incoming] of this.#incoming)
      if (this.#channel.isTransferring?.(peer)) incoming.lastSeenMs = now;
    for (const [peer, outgoing] of this.#outgoing)
      if (this.#channel.isTransferring?.(peer)) outgoing.postpone(now);
  }

  #advance(): void {
    if (this.#closed) return;
    const now = this.#clock.now();
    const { silenceMs } = this.#options;
    // While this process was paused, it could not receive messages. Do not count that time as silence of the peers.
    const lateMs = now - this.#wakeMs;
    for (const each of [...this.#outgoing.values(), ...this.#incoming.values()]) each.lastSeenMs += lateMs;
    this.#wakeMs = Number.POSITIVE_INFINITY;
    this.#cancel = undefined;
    this.#waitForSlowLinks(now);
    for (const [peer, incoming] of this.#incoming)
      if (now >= incoming.lastSeenMs + silenceMs) {
        this.#drop(peer);
        this.#counts.longAbandoned++;
      }
    for (const [peer, outgoing] of this.#outgoing)
      if (now >= outgoing.lastSeenMs + silenceMs) {
        this.#outgoing.delete(peer);
        this.#counts.longAbandoned++;
      } else if (now >= outgoing.retryAtMs) {
        const before = this.#counts.partsSent;
        this.#sendParts(peer, outgoing.resend(now));
        this.#counts.partsRepeated += this.#counts.partsSent - before;
      }
    this.#schedule();
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "LongMessages";
  }
}
