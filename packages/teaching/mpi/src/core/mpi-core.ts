import type { Core, Effect, LateAnswers } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { Envelope, Frame, Piece } from "../gen/mpi.ts";
import { type CommunicatorOptions, defaultSilenceMs } from "../options.ts";
import { DeadlockDetector, type StuckEffect } from "./deadlock-detector.ts";
import { Matching, type Offered, type Wanted } from "./matching.ts";
import { Pairing, type Run } from "./pairing.ts";
import { PeerLink } from "./peer-link.ts";

export interface MpiCoreOptions
  extends Pick<
    Chosen<CommunicatorOptions>,
    "nodes" | "shortBytesMax" | "waitingBytesMax" | "silenceMs" | "deadlockAfterMs"
  > {
  readonly rank: number;
  /**
   * Whether the transport neither loses, duplicates nor reorders frames. The core then makes no copies, so the transport must
   * hand over ownership of received payloads. It must also read payloads before `send` returns, or for synchronous messages and
   * pieces, before the message is complete.
   */
  readonly isReliable: boolean;
  readonly lateAnswers?: LateAnswers | undefined;
  /** Undefined if the transport belongs to this run alone. */
  readonly run?: Run | undefined;
}

export interface Sending {
  readonly to: number;
  readonly context: string;
  readonly tag: number;
  readonly payload: Uint8Array;
  readonly format: number;
  /** Whether the message is complete only once there is a receive for it. */
  readonly synchronous: boolean;
  /** Whether the program already counts the message as sent, as with BSEND. */
  readonly isBuffered?: boolean;
}

export interface Receiving extends Wanted {
  readonly bytesMax: number;
}

export interface Received {
  readonly source: number;
  readonly tag: number;
  readonly format: number;
  readonly payload: Uint8Array;
  /** The length of the whole message, even if it exceeds the receive's limit and the payload was discarded. */
  readonly length: number;
}

/** Effects for the node. `number` is the number that `send` or `post` returned. */
export type OwnEffect =
  | { readonly type: "sent"; readonly number: number }
  | { readonly type: "received"; readonly number: number; readonly message: Received }
  /** A message has arrived for which there is no receive yet. */
  | { readonly type: "arrived" }
  /** A process has another list of nodes. */
  | { readonly type: "different"; readonly node: NodeId }
  | StuckEffect;

type MpiEffect = Effect<Frame, never, OwnEffect>;

interface Posted extends Receiving {
  readonly number: number;
}

/** A message that has arrived or was announced. */
interface Arrived extends Offered {
  readonly envelope: Envelope;
}

interface Assembly {
  readonly posted: Posted;
  readonly arrived: Arrived;
  readonly payload: Uint8Array;
  missing: number;
}

/** Length of pieces over an unreliable transport. A reliable transport sends a single piece. */
const pieceBytes = 1 << 18;
/** Size of an envelope without its payload. */
const envelopeBytes = 100;
const nothing: Uint8Array = new Uint8Array(0);

/**
 * MPI's point-to-point operations. Short messages are sent at once. Long messages are announced, and sent in pieces when there
 * is a receive for them. Short messages are also announced if the receiver already buffers too many of them. Over a reliable
 * transport, long messages are also sent at once while there is room, but they are complete only once they are received.
 */
export class MpiCore implements Core<Frame, never, OwnEffect> {
  readonly #options: MpiCoreOptions;
  readonly #links: readonly PeerLink[];
  readonly #pairings: readonly (Pairing | undefined)[];
  readonly #matching: Matching<Posted, Arrived> = new Matching();
  /** Tracks which processes the operations of this process wait for. */
  readonly waits: DeadlockDetector;
  readonly #sending: Map<number, { readonly sending: Sending; readonly isEarly: boolean }> = new Map();
  readonly #assemblies: Map<string, Assembly> = new Map();
  /** By rank: bytes of short messages sent, and how many of these bytes have been received. */
  readonly #shortSent: number[];
  readonly #shortTaken: number[];
  /** By rank: bytes of long messages that were sent before there was a receive for them. */
  readonly #longSent: number[];
  /** By rank: bytes of short messages received from that process, and the last total that was reported to it. */
  readonly #taken: number[];
  readonly #takenTold: number[];
  /** By rank: when its last frame arrived. */
  readonly #heardAt: number[];
  /** The ranks to which a send is complete. */
  readonly #sentTo: Set<number> = new Set();
  #numbered = 0;
  #now = 0;
  #effects: MpiEffect[] = [];

  constructor(options: MpiCoreOptions) {
    const { nodes, rank, deadlockAfterMs, silenceMs, isReliable, lateAnswers, run } = options;
    const zeros = (): number[] => nodes.map(() => 0);
    this.#options = options;
    this.#links = nodes.map(
      (node) => new PeerLink(isReliable, lateAnswers?.mayArrive.bind(lateAnswers, node)),
    );
    this.#pairings = nodes.map((node, other) =>
      run && other !== rank
        ? new Pairing(run, this.#links[other]!, () => this.#effects.push({ type: "different", node }))
        : undefined,
    );
    this.#shortSent = zeros();
    this.#shortTaken = zeros();
    this.#longSent = zeros();
    this.#heardAt = zeros();
    this.#taken = zeros();
    this.#takenTold = zeros();
    this.waits = new DeadlockDetector({
      rank,
      afterMs: deadlockAfterMs,
      silenceMs,
      unconfirmed: () => this.unconfirmed,
      say: (to, kind) => this.#links[to]!.sendOnce(kind),
      found: (stuck) => this.#effects.push(stuck),
    });
  }

  get deadline(): number {
    let earliest = this.waits.deadline;
    for (const link of this.#links) earliest = Math.min(earliest, link.deadline);
    return earliest;
  }

  /** The processes that have not confirmed all frames yet. */
  get unconfirmed(): readonly number[] {
    return this.#links.flatMap((link, rank) => (link.isBusy ? [rank] : []));
  }

  /** The processes that have completed sends waiting for them, but have not joined this run. */
  get unreached(): readonly number[] {
    return this.#pairings.flatMap((pairing, rank) =>
      pairing?.isPaired === false && this.#sentTo.has(rank) ? [rank] : [],
    );
  }

  /** The buffered messages whose payload is still in this process, because it has no receive yet. */
  get buffered(): readonly { readonly number: number; readonly to: number }[] {
    return [...this.#sending]
      .filter(([, { sending, isEarly }]) => sending.isBuffered && !isEarly)
      .map(([number, { sending }]) => ({ number, to: sending.to }));
  }

  /**
   * Whether frames may have to be repeated for a process that has not been silent for `silenceMs` since `since`. A program that
   * has given up a call does not wait forever for a process that has not started, unless that would lose a message.
   */
  mayRepeat(since: number, now: number, hasGivenUp: boolean): boolean {
    const { isReliable, silenceMs } = this.#options;
    if (isReliable) return false;
    return this.#links.some((link, rank) => {
      const isAbandoned = hasGivenUp && this.#pairings[rank]?.isPaired === false && !this.#sentTo.has(rank);
      const limitMs = isAbandoned && silenceMs === Number.POSITIVE_INFINITY ? defaultSilenceMs : silenceMs;
      return link.isBusy && now - Math.max(since, this.#heardAt[rank]!) < limitMs;
    });
  }

  /** Tells the other processes that this process has ended. */
  leave(): void {
    for (const [rank, link] of this.#links.entries())
      if (rank !== this.#options.rank) link.sendOnce({ $case: "farewell", value: true });
  }

  // --- Send --------------------------------------------------------------------------------------------------------------

  /** Sends a message. The `sent` effect reports when the payload may be changed. */
  send(sending: Sending, now: number): number {
    this.#now = now;
    const number = ++this.#numbered;
    const { to, context, tag, payload, format } = sending;
    const { rank, shortBytesMax, isReliable } = this.#options;
    const goesAtOnce = to === rank || this.#hasRoomFor(to, payload.length);
    const isLong = to !== rank && payload.length > shortBytesMax;
    const synchronous = sending.synchronous || isLong;
    this.#sending.set(number, { sending, isEarly: goesAtOnce && isLong });
    this.#tell(to, {
      $case: "envelope",
      value: {
        message: number,
        context,
        tag,
        length: payload.length,
        payload: goesAtOnce ? (isReliable && to !== rank ? payload : new Uint8Array(payload)) : nothing,
        comesInPieces: !goesAtOnce,
        synchronous,
        format,
      },
    });
    if (goesAtOnce && !synchronous) this.#sent(number);
    return number;
  }

  #hasRoomFor(to: number, length: number): boolean {
    const { shortBytesMax, waitingBytesMax, isReliable } = this.#options;
    if (length > shortBytesMax) {
      if (!isReliable || this.#longSent[to]! + length > waitingBytesMax) return false;
      this.#longSent[to]! += length;
      return true;
    }
    const waiting = this.#shortSent[to]! - this.#shortTaken[to]!;
    if (waiting + length > waitingBytesMax) return false;
    this.#shortSent[to]! += length + envelopeBytes;
    return true;
  }

  #sent(number: number): void {
    const pending = this.#sending.get(number);
    if (pending === undefined) return;
    const { sending, isEarly } = pending;
    this.#sending.delete(number);
    this.#sentTo.add(sending.to);
    if (isEarly) this.#longSent[sending.to]! -= sending.payload.length;
    this.#effects.push({ type: "sent", number });
  }

  #onWanted(by: number, message: number): void {
    const payload = this.#sending.get(message)?.sending.payload;
    if (payload === undefined) return;
    const length = this.#options.isReliable ? payload.length : pieceBytes;
    for (let offset = 0; offset < payload.length; offset += length) {
      const piece = payload.subarray(offset, offset + length);
      this.#links[by]!.push({ $case: "piece", value: { message, offset, payload: piece } }, piece.length);
    }
  }

  // --- Receive -----------------------------------------------------------------------------------------------------------

  /** Posts a receive. The `received` effect has the message. */
  post(receiving: Receiving, now: number): number {
    this.#now = now;
    const { context, source, tag, bytesMax } = receiving;
    const posted = { context, source, tag, bytesMax, number: ++this.#numbered };
    const arrived = this.#matching.post(posted);
    if (arrived) this.#match(posted, arrived);
    return posted.number;
  }

  /** Cancels a receive. Returns false if it has already been matched. */
  cancel(number: number): boolean {
    const posted = this.#matching.posted.find((receive) => receive.number === number);
    return posted !== undefined && this.#matching.cancel(posted);
  }

  /** Returns the message that a receive would get now, without its payload. */
  look(wanted: Wanted): Omit<Received, "payload"> | undefined {
    const arrived = this.#matching.look(wanted);
    return arrived && aboutOf(arrived);
  }

  #onEnvelope(source: number, envelope: Envelope): void {
    const { context, tag, payload } = envelope;
    const isOurs = this.#options.isReliable || source === this.#options.rank;
    // Copies a borrowed payload, because it is only valid during this call.
    const kept = isOurs ? envelope : { ...envelope, payload: new Uint8Array(payload) };
    const arrived = { context, tag, source, envelope: kept };
    const posted = this.#matching.arrive(arrived);
    if (posted) this.#match(posted, arrived);
    else this.#effects.push({ type: "arrived" });
  }

  #match(posted: Posted, arrived: Arrived): void {
    const { envelope, source } = arrived;
    const { message, length, comesInPieces } = envelope;
    if (!comesInPieces) {
      if (length <= this.#options.shortBytesMax) this.#countTaken(source, length);
      this.#received(posted, arrived, envelope.payload);
    } else if (length > posted.bytesMax || length === 0) this.#received(posted, arrived, nothing);
    else {
      const payload = this.#options.isReliable ? nothing : new Uint8Array(length);
      this.#assemblies.set(`${source}/${message}`, { posted, arrived, payload, missing: length });
      this.#tell(source, { $case: "wanted", value: message });
    }
  }

  #onPiece(source: number, { message, offset, payload }: Piece): void {
    const key = `${source}/${message}`;
    const assembly = this.#assemblies.get(key);
    if (assembly === undefined) return;
    assembly.missing -= payload.length;
    if (!this.#options.isReliable) assembly.payload.set(payload, offset);
    if (assembly.missing > 0) return;
    this.#assemblies.delete(key);
    this.#received(assembly.posted, assembly.arrived, this.#options.isReliable ? payload : assembly.payload);
  }

  #received({ number }: Posted, arrived: Arrived, payload: Uint8Array): void {
    const { source, envelope } = arrived;
    if (envelope.synchronous || envelope.comesInPieces)
      this.#tell(source, { $case: "complete", value: envelope.message });
    const { tag, format, length } = envelope;
    this.#effects.push({ type: "received", number, message: { source, tag, format, length, payload } });
  }

  #countTaken(source: number, length: number): void {
    this.#taken[source]! += length + envelopeBytes;
    if (this.#taken[source]! - this.#takenTold[source]! < this.#options.waitingBytesMax / 4) return;
    this.#takenTold[source] = this.#taken[source]!;
    this.#links[source]!.confirmNow();
  }

  // --- Frames ------------------------------------------------------------------------------------------------------------

  #tell(to: number, kind: NonNullable<Frame["kind"]>): void {
    if (to === this.#options.rank) this.#handleMessage(to, kind);
    else this.#links[to]!.push(kind, kind.$case === "envelope" ? kind.value.payload.length : 0);
  }

  receive(from: NodeId, frame: Frame, now: number): void {
    this.#now = now;
    const source = this.#options.nodes.indexOf(from);
    if (source < 0 || source === this.#options.rank) return;
    if (this.#pairings[source]?.admit(frame) === false) return;
    this.#heardAt[source] = now;
    this.waits.heardFrom(source);
    this.#shortTaken[source] = Math.max(this.#shortTaken[source]!, frame.taken);
    const kind = this.#links[source]!.arrive(frame, payloadBytes(frame), now);
    if (kind) this.#handleMessage(source, kind);
  }

  #handleMessage(source: number, kind: NonNullable<Frame["kind"]>): void {
    if (kind.$case === "envelope") this.#onEnvelope(source, kind.value);
    else if (kind.$case === "piece") this.#onPiece(source, kind.value);
    else if (kind.$case === "wanted") this.#onWanted(source, kind.value);
    else if (kind.$case === "complete") this.#sent(kind.value);
    else if (kind.$case === "inquiry") this.waits.onInquiry(source, kind.value);
    else if (kind.$case === "waits") this.waits.onWaits(source, kind.value);
    else if (kind.$case === "stuck") this.waits.onStuck(kind.value);
    else if (kind.$case === "farewell") {
      this.#links[source]!.close();
      this.waits.hasEnded(source);
    }
  }

  advance(now: number): void {
    this.#now = now;
    if (now >= this.waits.deadline) this.waits.advance(now);
  }

  drain(): readonly MpiEffect[] {
    const effects: MpiEffect[] = [];
    // Send the payloads before reporting that they may be changed.
    for (const [rank, link] of this.#links.entries()) {
      const frames = link.drain(this.#taken[rank]!, this.#now);
      for (const message of this.#pairings[rank]?.address(frames) ?? frames)
        effects.push({ type: "send", to: this.#options.nodes[rank]!, message });
    }
    effects.push(...this.#effects);
    this.#effects = [];
    return effects;
  }
}

function payloadBytes({ kind }: Frame): number {
  return kind?.$case === "envelope" || kind?.$case === "piece" ? kind.value.payload.length : 0;
}

function aboutOf({ source, tag, envelope }: Arrived): Omit<Received, "payload"> {
  return { source, tag, format: envelope.format, length: envelope.length };
}
