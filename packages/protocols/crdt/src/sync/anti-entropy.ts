import type { AllowUndefined } from "@coterie/clocks";
import { equalBytes } from "@coterie/ports";
import { checkDuration, checkOptions } from "../arguments.ts";
import { refuseAsync, syncResult } from "../callbacks.ts";
import { CrdtError, HistoryForgottenError, ReplicaReusedError } from "../errors.ts";
import { type BytesChannel, type Closable, requireHost, type SyncHost } from "./channel.ts";
import { createLongMessages, type LongMessages } from "./long/long-messages.ts";
import type { SyncSource } from "./source.ts";

export interface AntiEntropyOptions {
  readonly channel: BytesChannel;
  readonly source: SyncSource;
  readonly peers: readonly string[];
  /** Average interval between requests, each of which goes to one peer. Default 1,000. */
  readonly intervalMs?: number;
  /** How long local changes are collected before they are sent to all peers. Default 20. */
  readonly pushDelayMs?: number;
  /** Time to wait for a reply. Peers that do not reply are asked up to eight times less often. Default 3,000. */
  readonly answerTimeoutMs?: number;
  /** Longer messages are split into parts of this size. Default 65,536 bytes, which every transport accepts. */
  readonly partBytes?: number;
  /** Messages above this size are neither sent nor received. Default 67,108,864 bytes. */
  readonly messageBytesMax?: number;
  /**
   * Called when a peer has discarded history that this replica lacks. Load the whole document from this peer instead. By
   * default, the host warns once for each peer.
   */
  readonly onForgotten?: (peer: string) => void;
}

/** Synchronises replicas over an unreliable channel until it is disposed. */
export interface AntiEntropy extends Disposable {
  peers: readonly string[];
  /** Call this after local changes. They are sent to all peers after `pushDelayMs`. */
  changed(): void;
  /**
   * Counters for messages (`sent`, `received`, `dropped`, `refused`), local updates (`pushed`), requests (`asked`, `answered`,
   * `timeouts`), new operations (`applied`) and discarded history (`forgotten`); `pendingBytes`; and the metrics of
   * `LongMessages`.
   */
  metrics(): Readonly<Record<string, number>>;
}

const FRAME = 0xca;
/** "This is my version; what do I lack?" */
const ASK = 1;
/** "This is my version": a reply, which needs no further reply. */
const TELL = 2;
const UPDATE = 3;
/** "I have discarded the history that you lack." */
const FORGOTTEN = 4;
/** "I am online": a minimal reply while missing data is already arriving. With a body: "This is the digest of my version." */
const HERE = 5;
/** Like ASK, with a digest instead of the version. It goes only to a peer that has just replied with the same digest. */
const ASK_BRIEFLY = 6;
/** A version has an entry for each past writer. Beyond this size, replicas that agree exchange only its digest. */
const VERSION_BYTES_MAX = 64;
const DIGEST_BYTES = 9;

interface Peer {
  nextMs: number;
  /** When the reply is overdue; undefined if none is expected. */
  overdueMs: number | undefined;
  /** Requests without a reply since the peer's last message arrived. */
  unanswered: number;
  /** Whether a reused replica id in its updates has been reported. The peer sends them again and again. */
  isReported?: boolean;
  /** Whether the host has warned that the peer has discarded history that this replica lacks. */
  isForgottenReported?: boolean;
  /** The digest in the reply to the last request. Without a reply, the next request has the whole version. */
  digest?: Uint8Array | undefined;
  wasAskedBriefly?: boolean;
}

const OPTIONS = [
  "channel",
  "source",
  "peers",
  "intervalMs",
  "pushDelayMs",
  "answerTimeoutMs",
  "partBytes",
  "messageBytesMax",
  "onForgotten",
];

/** What `createAntiEntropy` returns. */
export type AntiEntropyHandle = AntiEntropy & Closable;

/**
 * Anti-entropy by push and pull (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987). Local changes
 * are pushed to all peers immediately, but these messages may be lost. Each peer therefore also receives the local version at
 * regular intervals, and replies with the missing changes.
 */
export function createAntiEntropy(
  host: SyncHost,
  options: AllowUndefined<AntiEntropyOptions>,
): AntiEntropyHandle {
  requireHost("createAntiEntropy", host);
  return new Exchange(host, options as AntiEntropyOptions);
}

class Exchange implements AntiEntropy {
  readonly #host: SyncHost;
  readonly #channel: BytesChannel;
  readonly #messages: LongMessages;
  readonly #source: SyncSource;
  readonly #intervalMs: number;
  readonly #pushDelayMs: number;
  readonly #answerTimeoutMs: number;
  readonly #onForgotten: ((peer: string) => void) | undefined;
  readonly #peers = new Map<string, Peer>();
  readonly #counts = {
    sent: 0,
    received: 0,
    dropped: 0,
    refused: 0,
    pushed: 0,
    asked: 0,
    answered: 0,
    timeouts: 0,
    applied: 0,
    forgotten: 0,
  };
  #pushMs = Number.POSITIVE_INFINITY;
  #wakeMs = Number.POSITIVE_INFINITY;
  #cancel: (() => void) | undefined;
  #closed = false;

  constructor(host: SyncHost, options: AntiEntropyOptions) {
    checkOptions(options, OPTIONS);
    for (const name of ["version", "take", "since"] as const)
      refuseAsync(`source.${name}`, options.source?.[name]);
    this.#host = host;
    this.#channel = options.channel;
    this.#source = options.source;
    this.#intervalMs = checkDuration("intervalMs", options.intervalMs ?? 1_000);
    this.#pushDelayMs = checkDuration("pushDelayMs", options.pushDelayMs ?? 20, 0);
    this.#answerTimeoutMs = checkDuration("answerTimeoutMs", options.answerTimeoutMs ?? 3_000);
    this.#onForgotten = options.onForgotten;
    const { partBytes, messageBytesMax } = options;
    this.#messages = createLongMessages(host, options.channel, {
      ...(partBytes === undefined ? {} : { partBytes }),
      ...(messageBytesMax === undefined ? {} : { messageBytesMax }),
      accept: (from) => this.#peers.has(from),
    });
    this.#messages.receive((from, message) => this.#receive(from, message));
    this.peers = options.peers;
  }

  get peers(): readonly string[] {
    return [...this.#peers.keys()];
  }

  set peers(peers: readonly string[]) {
    const now = this.#host.clock.now();
    for (const peer of this.#peers.keys())
      if (!peers.includes(peer)) {
        this.#peers.delete(peer);
        this.#messages.forget(peer);
      }
    for (const peer of peers)
      if (!this.#peers.has(peer))
        this.#peers.set(peer, { nextMs: now + this.#pause(0), overdueMs: undefined, unanswered: 0 });
    this.#schedule();
  }

  changed(): void {
    this.#pushMs = Math.min(this.#pushMs, this.#host.clock.now() + this.#pushDelayMs);
    this.#schedule();
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts, ...this.#messages.metrics(), pendingBytes: this.#source.pendingBytes };
  }

  async close(): Promise<void> {
    this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    try {
      if (!this.#closed && Number.isFinite(this.#pushMs)) this.#push();
    } catch {
      // The application may have closed its channel first.
      this.#counts.dropped++;
    }
    this.#closed = true;
    this.#cancel?.();
    this.#cancel = undefined;
    this.#messages[Symbol.dispose]();
  }

  /** Each peer gets a request once per `intervalMs` times the number of peers. Peers that do not reply get fewer requests. */
  #pause(unanswered: number): number {
    // One or two missing replies may be caused by message loss, so they do not reduce the number of requests.
    const slower = 2 ** Math.min(3, Math.max(0, unanswered - 2));
    const mean = this.#intervalMs * Math.max(1, this.#peers.size) * slower;
    return mean * (0.5 + this.#host.random.float());
  }

  #schedule(): void {
    let dueMs = this.#pushMs;
    for (const { nextMs, overdueMs } of this.#peers.values())
      dueMs = Math.min(dueMs, nextMs, overdueMs ?? nextMs);
    if (this.#closed || dueMs === this.#wakeMs) return;
    this.#cancel?.();
    this.#wakeMs = dueMs;
    this.#cancel = Number.isFinite(dueMs) ? this.#host.clock.wake(dueMs, () => this.#advance()) : undefined;
  }

  #advance(): void {
    if (this.#closed) return;
    const now = this.#host.clock.now();
    this.#wakeMs = Number.POSITIVE_INFINITY;
    this.#cancel = undefined;
    if (now >= this.#pushMs) this.#push();
    for (const [peer, state] of this.#peers) {
      if (state.overdueMs !== undefined && now >= state.overdueMs) {
        // A long reply is still arriving, so wait longer.
        if (this.#messages.receiving(peer)) state.overdueMs = now + this.#answerTimeoutMs;
        else {
          state.overdueMs = undefined;
          state.unanswered++;
          this.#counts.timeouts++;
        }
      }
      if (now >= state.nextMs) this.#ask(peer, state, now);
    }
    this.#schedule();
  }

  #ask(peer: string, state: Peer, now: number): void {
    // The data that is arriving may be all that is missing. If another peer were asked, it would send the same data again.
    const isAwaited = state.overdueMs !== undefined || state.unanswered > 0;
    if (this.#messages.receiving() || (isAwaited && this.#channel.isTransferring?.(peer))) {
      state.nextMs = now + this.#intervalMs / 4;
      return;
    }
    state.nextMs = now + this.#pause(state.unanswered);
    state.overdueMs ??= now + this.#answerTimeoutMs;
    this.#counts.asked++;
    const [version, { digest }] = [this.#version(), state];
    state.digest = undefined;
    state.wasAskedBriefly = digest !== undefined && equalBytes(digest, digestOf(version));
    if (state.wasAskedBriefly) this.#send(peer, ASK_BRIEFLY, digest!);
    else this.#send(peer, ASK, version);
  }

  #version(): Uint8Array {
    return syncResult("source.version", this.#source.version());
  }

  #push(): void {
    this.#pushMs = Number.POSITIVE_INFINITY;
    const update = syncResult("source.take", this.#source.take());
    if (update === undefined) return;
    this.#counts.pushed++;
    const message = framed(UPDATE, update);
    for (const peer of this.#peers.keys()) this.#sendMessage(peer, message);
  }

  #receive(from: string, message: Uint8Array): void {
    const peer = this.#peers.get(from);
    if (this.#closed || peer === undefined) return;
    this.#counts.received++;
    const body = message.subarray(2);
    const kind = message[0] === FRAME ? message[1] : undefined;
    try {
      if (kind === ASK || kind === TELL) this.#answer(from, body, kind === ASK);
      else if (kind === ASK_BRIEFLY && body.length === DIGEST_BYTES) this.#answerBriefly(from, body);
      else if (kind === HERE && body.length === DIGEST_BYTES) this.#compare(from, peer, body);
      else if (kind === UPDATE) this.#apply(from, body);
      else if (kind === FORGOTTEN) this.#reportForgotten(from, peer);
      else if (kind !== HERE) this.#counts.refused++;
    } catch (error) {
      // Invalid bytes are the fault of the peer or the network, so count and drop them. Other errors are bugs.
      if (!(error instanceof CrdtError)) throw error;
      this.#counts.refused++;
      if (error instanceof ReplicaReusedError && !peer.isReported) {
        peer.isReported = true;
        this.#host.warn?.(`An update from ${from} was rejected, so the replicas differ. ${error.message}`);
      }
    }
    peer.unanswered = 0;
    if (kind !== ASK && kind !== ASK_BRIEFLY && peer.overdueMs !== undefined) {
      peer.overdueMs = undefined;
      this.#counts.answered++;
    }
    this.#schedule();
  }

  #reportForgotten(from: string, peer: Peer): void {
    if (this.#onForgotten) this.#onForgotten(from);
    else if (!peer.isForgottenReported) {
      peer.isForgottenReported = true;
      this.#host.warn?.(
        `Peer ${from} has discarded history that this replica asked for. If this replica started empty or from an older ` +
          "copy, it cannot catch up: load the whole document from that peer. Use onForgotten to handle this.",
      );
    }
  }

  /** Sends a peer the changes that it lacks and, if it asked or has changes that are missing here, the local version. */
  #answer(from: string, version: Uint8Array, asked: boolean): void {
    this.#source.observe?.(from, version);
    const lacks = this.#source.lacks(version);
    // If a long message to this peer is still being sent, the peer did not know its content when it sent the request.
    const update = this.#messages.sending(from) ? undefined : this.#since(from, version);
    if (update !== undefined) this.#send(from, UPDATE, update);
    if (!asked) {
      if (lacks) this.#askSoon(from);
    } else if (this.#messages.receiving()) this.#send(from, HERE, nothing);
    else if (lacks || update === undefined) {
      const own = this.#version();
      this.#send(from, TELL, own);
      if (own.length > VERSION_BYTES_MAX && equalBytes(own, version)) this.#send(from, HERE, digestOf(own));
    }
  }

  #answerBriefly(from: string, theirs: Uint8Array): void {
    const version = this.#version();
    const digest = digestOf(version);
    if (equalBytes(digest, theirs)) this.#answer(from, version, false);
    this.#send(from, HERE, digest);
  }

  /** Handles the digest of a peer's version. If a brief request has found a difference, a full one follows at once. */
  #compare(from: string, peer: Peer, digest: Uint8Array): void {
    peer.digest = new Uint8Array(digest);
    if (!peer.wasAskedBriefly) return;
    peer.wasAskedBriefly = false;
    const version = this.#version();
    if (equalBytes(digest, digestOf(version))) this.#answer(from, version, false);
    else peer.nextMs = this.#host.clock.now();
  }

  #since(from: string, version: Uint8Array): Uint8Array | undefined {
    try {
      return syncResult("source.since", this.#source.since(version));
    } catch (error) {
      if (!(error instanceof HistoryForgottenError)) throw error;
      this.#counts.forgotten++;
      this.#send(from, FORGOTTEN, nothing);
      return undefined;
    }
  }

  #apply(from: string, update: Uint8Array): void {
    try {
      this.#counts.applied += this.#source.apply(update);
    } catch (error) {
      // The update was written before history was discarded here. Its writer rebases its changes after receiving this version.
      if (error instanceof HistoryForgottenError) this.#send(from, TELL, this.#version());
      throw error;
    }
  }

  /**
   * The last reply did not contain everything that is missing. Ask again after a pause, so that two replicas that cannot help
   * each other do not loop.
   */
  #askSoon(from: string): void {
    const peer = this.#peers.get(from)!;
    peer.nextMs = Math.min(peer.nextMs, this.#host.clock.now() + this.#intervalMs / 4);
  }

  #send(to: string, kind: number, body: Uint8Array): void {
    this.#sendMessage(to, framed(kind, body));
  }

  #sendMessage(to: string, message: Uint8Array): void {
    if (this.#messages.send(to, message)) this.#counts.sent++;
    else this.#counts.dropped++;
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "AntiEntropy";
  }
}

function framed(kind: number, body: Uint8Array): Uint8Array {
  const message = new Uint8Array(body.length + 2);
  message[0] = FRAME;
  message[1] = kind;
  message.set(body, 2);
  return message;
}

/** One byte of the length, and a hash of 64 bits. A CRC would not do, because a version ends with its own CRC. */
function digestOf(version: Uint8Array): Uint8Array {
  let [a, b] = [1, 0x9e3779b9];
  for (const byte of version) {
    a = Math.imul(a ^ byte, 0x85ebca6b);
    a ^= a >>> 15;
    b = Math.imul(b ^ a, 0xc2b2ae35);
    b ^= b >>> 13;
  }
  return Uint8Array.of(version.length, a, a >> 8, a >> 16, a >> 24, b, b >> 8, b >> 16, b >> 24);
}

const nothing = new Uint8Array(0);
