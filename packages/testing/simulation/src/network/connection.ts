import { keptLinks, unusedMs, Window } from "@coterie/transport/internal";
import type { Event, Machine } from "../machine.ts";
import { drawDelay, happens } from "../time/chance.ts";
import { orderGapMs, type Timeline } from "../time/timeline.ts";
import { Outbox, type Parcel } from "./outbox.ts";
import { latecomerFactor, type Wire } from "./wire.ts";

// The defaults of the real transport. It joins the messages of a turn into frames, so their number is no limit here.
const limits = { bytes: 4 << 20, frames: Number.POSITIVE_INFINITY };
const askEveryMs = 1_000;
const silenceMs = 10_000;
/** TLS hands over the bytes of a long piece in records of this length. */
const recordBytes = 16_384;
/** While a long piece arrives, the receiver reports its progress at this interval. */
const reportMs = 100;
/** TCP repeats a lost packet after this time. */
const repeatMs = 200;
/** After a long idle time, `catchUp` computes only so many of the last heartbeats. */
const heartbeatsMax = 3;
const never = Number.POSITIVE_INFINITY;

/**
 * Sends to one peer on one lane, as the real transport does: it keeps a window of bytes in flight, and asks the peer to acknowledge
 * them. Pieces, questions and answers are no events. `catchUp` computes what has become of them, so a connection needs an event of
 * its own only while messages wait. Without a limit on the bandwidth, no message waits for the window.
 */
export class Connection {
  window: Window = new Window(limits);
  roundTripMs: number | undefined;
  deliveredBytes = 0;
  readonly #timeline: Timeline;
  readonly #there: Wire;
  readonly #back: Wire;
  /** Undefined while no message waits. */
  #outbox: Outbox | undefined;
  readonly #pieces: { readonly at: number; readonly bytes: number }[] = [];
  readonly #reports: { readonly at: number; readonly peerAt: number; readonly bytes: number }[] = [];
  readonly #answers: { readonly askedAt: number; readonly arrivesAt: number; at: number }[] = [];
  /** The messages that travel in pieces, and when their first and last pieces arrive. */
  #splits: { readonly parcel: Parcel; readonly firstAt: number; lastAt: number }[] = [];
  /** Whether the last attempt to open the connection has failed. */
  #hasFailed = false;
  /** `opening` ends with the first answer. */
  #phase: "closed" | "opening" | "up" = "closed";
  /** The peer's process that has admitted the connection. */
  #incarnation = 0;
  #usedAt = 0;
  #askAt = never;
  /** When the last queued byte will have been sent. */
  #leavesAt = 0;
  /** When the last message that is delivered in order will arrive. */
  #lastArrival = 0;
  #wake: Event | undefined;

  constructor(timeline: Timeline, there: Wire, back: Wire) {
    this.#timeline = timeline;
    this.#there = there;
    this.#back = back;
    there.uplink.connections++;
  }

  get queuedBytes(): number {
    return (this.#outbox?.bytes ?? 0) + this.window.bytes;
  }

  /** The bytes that have not left the machine. */
  get waitingBytes(): number {
    const waitMs = this.#leavesAt - this.#timeline.now;
    const { bytesPerMs } = this.#there;
    const queued = waitMs > 0 && bytesPerMs < never ? Math.min(this.window.bytes, waitMs * bytesPerMs) : 0;
    return (this.#outbox?.bytes ?? 0) + queued;
  }

  get roomAt(): number {
    const { now } = this.#timeline;
    const surplus = this.waitingBytes - this.#there.model.linkBytesMax / 2;
    return surplus < 1
      ? now
      : Math.max(now + surplus / this.#there.bytesPerMs, this.#wake?.at ?? 0) + orderGapMs;
  }

  get isOpening(): boolean {
    return this.#phase === "opening" && !this.#hasFailed;
  }

  hasRoom(bytes: number, queue: Parcel["queue"]): boolean {
    if (this.#outbox?.staysSmall(queue, bytes) ?? queue === undefined) return true;
    const waiting = this.waitingBytes;
    return waiting === 0 || waiting + bytes <= this.#there.model.linkBytesMax;
  }

  /** Whether messages of a channel wait, or pieces of one are in flight. */
  isSending(channel: string): boolean {
    if (this.#phase !== "up") return false;
    return (
      this.#outbox?.has(channel) === true || this.#splits.some((split) => split.parcel.channel === channel)
    );
  }

  /** Whether the peer has a part of a message of this channel. */
  isArriving(channel: string): boolean {
    return this.#splits.some(
      ({ parcel, firstAt }) => parcel.channel === channel && firstAt <= this.#timeline.now,
    );
  }

  /** Keeps the connection open, or opens it. */
  use(): void {
    const { now } = this.#timeline;
    const isStranded = this.#hasFailed && now - this.#usedAt >= unusedMs && this.#outbox === undefined;
    const isReset = this.#phase === "up" && !this.#back.sender.leads(this.#incarnation);
    this.#usedAt = now;
    if (this.#phase === "closed" || isStranded || isReset) this.#open(now);
  }

  send(parcel: Parcel): void {
    const { bytes } = parcel;
    if (this.#outbox === undefined && this.#isReady && bytes <= this.#pieceBytes) {
      parcel.bytes = 0;
      return this.#transmit(bytes, parcel);
    }
    this.#outbox ??= new Outbox();
    this.#outbox.add(parcel);
    this.#pump();
  }

  /** Drops a message of which no piece has left. */
  withdraw(parcel: Parcel): void {
    if (!this.#outbox?.remove(parcel)) return;
    parcel.depart(undefined);
    if (this.#outbox.isEmpty) this.#outbox = undefined;
    this.#planWake();
  }

  /** Lets later messages overtake those that are on their way. */
  forgetOrder(): void {
    const { now } = this.#timeline;
    this.#lastArrival = 0;
    const at = Math.max(now, this.#leavesAt) + this.#there.drawLatency() + this.#back.drawLatency();
    if (this.#phase === "up") for (const answer of this.#answers) answer.at = Math.min(answer.at, at);
    this.#planWake();
  }

  reset(): void {
    while (this.#outbox?.isEmpty === false) this.#outbox.take(never).parcel.depart(undefined);
    this.#splits = [];
    this.#outbox = undefined;
    this.#close();
    this.#planWake();
    this.roundTripMs = undefined;
    this.deliveredBytes = 0;
  }

  // --- Sending -----------------------------------------------------------------------------------------------------

  get #isReady(): boolean {
    if (this.#phase !== "up" && this.#there.model.openingRoundTrips) return false;
    return (
      this.#there.bytesPerMs === never ||
      (this.#outbox?.hasSmall ? this.window.openForSmall : this.window.open)
    );
  }

  get #pieceBytes(): number {
    return this.#there.bytesPerMs === never ? never : this.window.pieceBytes;
  }

  #pump(): void {
    while (this.#outbox && this.#isReady) {
      const { bytes, parcel } = this.#outbox.take(this.#pieceBytes, this.window.open);
      if (this.#outbox.isEmpty) this.#outbox = undefined;
      this.#transmit(bytes, parcel);
    }
    if (this.#outbox && (this.#answers.length === 0 || this.window.questionDue))
      this.#ask(this.#timeline.now);
    this.#planWake();
  }

  /** Waiting messages can only go on after an answer. */
  #planWake(): void {
    const at = this.#outbox && (this.#answers[0]?.at ?? this.#timeline.now);
    if (this.#wake && at !== undefined && this.#wake.at <= at) return;
    if (this.#wake) this.#timeline.callOff(this.#wake);
    this.#wake = undefined;
    if (at === undefined) return;
    const { sender } = this.#there;
    this.#wake = this.#timeline.schedule(at, "world", sender, sender.incarnation, 0, () => {
      this.#wake = undefined;
      this.catchUp();
      this.use();
      this.#pump();
    });
  }

  #transmit(bytes: number, parcel: Parcel): void {
    parcel.leave?.();
    const last = parcel.bytes === 0 ? parcel : undefined;
    const { now } = this.#timeline;
    const wire = this.#there;
    const { model, random, factor } = wire;
    this.#leavesAt = wire.queue(now, bytes);
    this.window.sent(bytes, now);
    if (wire.isCut) last?.depart(undefined);
    else {
      let at = this.#leavesAt + (last?.lateMs ?? 0) + drawDelay(random, model.delay) * factor;
      const isLate = last !== undefined && happens(random, model.reorder);
      if (!isLate) at = this.#lastArrival = Math.max(at, this.#lastArrival + orderGapMs);
      this.#expectPiece(at, bytes);
      last?.depart(isLate ? at + drawDelay(random, model.delay) * latecomerFactor * factor : at);
    }
    const split = this.#splits.find((one) => one.parcel === parcel);
    if (split && last) split.lastAt = this.#lastArrival;
    else if (!split && !last) this.#splits.push({ parcel, firstAt: this.#lastArrival, lastAt: never });
    if (this.window.questionDue) this.#ask(now);
  }

  #expectPiece(endsAt: number, bytes: number): void {
    const { bytesPerMs } = this.#there;
    const sentBytes = this.window.deliveredBytes + this.window.bytes;
    let left = bytes;
    let reportedAt = endsAt - (bytes - recordBytes) / bytesPerMs;
    while (left > recordBytes && bytesPerMs < never) {
      left -= recordBytes;
      const at = endsAt - left / bytesPerMs;
      this.#expect(at, recordBytes);
      if (at - reportedAt < reportMs) continue;
      reportedAt = at;
      const backMs = this.#back.waitMs(this.#timeline.now) + this.#back.drawLatency();
      this.#reports.push({ at: at + backMs, peerAt: at, bytes: sentBytes - left });
    }
    this.#expect(endsAt, left);
  }

  #expect(at: number, bytes: number): void {
    const pieces = this.#pieces;
    if (pieces.length === 0 || pieces.at(-1)!.at <= at) pieces.push({ at, bytes });
    else pieces.splice(pieces.findLastIndex((piece) => piece.at <= at) + 1, 0, { at, bytes });
  }

  // --- Questions and answers ---------------------------------------------------------------------------------------

  /** Computes what has happened since the last call. Neither the wires nor the processes may have changed in between. */
  catchUp(): void {
    const { now } = this.#timeline;
    for (;;) {
      const answerAt = this.#answers[0]?.at ?? never;
      while (this.#reports.length > 0 && this.#reports[0]!.at <= Math.min(answerAt, now)) this.#takeReport();
      if (Math.min(answerAt, this.#askAt) > now) break;
      if (answerAt <= this.#askAt) this.#takeAnswer(answerAt);
      else this.#beat(this.#askAt);
    }
    if (this.#splits.length > 0) this.#splits = this.#splits.filter(({ lastAt }) => lastAt > now);
    while (this.#pieces.length > 0 && this.#pieces[0]!.at <= now) {
      const { at, bytes } = this.#pieces.shift()!;
      if (!this.#there.isCut) this.#there.arrived(at, bytes);
    }
  }

  #open(at: number): void {
    this.#close();
    this.#phase = "opening";
    let helloAt = at;
    for (let i = 1; i < (this.#there.model.openingRoundTrips ?? 0); i++)
      for (const wire of [this.#there, this.#back])
        helloAt += wire.waitMs(this.#timeline.now) + wire.drawLatency();
    this.#ask(helloAt);
    this.#askAt = helloAt + askEveryMs;
  }

  #close(): void {
    this.#phase = "closed";
    this.#answers.length = 0;
    this.#reports.length = 0;
    this.#askAt = never;
    this.window = new Window(limits, 0, this.#there.uplink.siblings);
  }

  #beat(at: number): void {
    const closesAt =
      this.#outbox || this.#there.uplink.connections <= keptLinks ? never : this.#usedAt + unusedMs;
    if (at >= closesAt) return this.#close();
    const unseen = Math.floor((Math.min(this.#timeline.now, closesAt) - at) / askEveryMs);
    this.#askAt = at + askEveryMs * Math.max(1, unseen - heartbeatsMax + 1);
    if (this.#phase === "up" && isRunning(this.#there.sender)) this.#ask(at);
  }

  /** The question waits behind the bytes on its wire, and so does the answer. */
  #ask(askedAt: number): void {
    const { now } = this.#timeline;
    const leavesAt = Math.max(this.#leavesAt, askedAt + this.#there.waitMs(now));
    const arrivesAt = Math.max(this.#lastArrival, leavesAt + this.#there.drawLatency());
    this.window.asked(askedAt);
    if (this.#phase === "up" && this.#isPassable) this.#expect(arrivesAt, 0);
    this.#answers.push({
      askedAt,
      arrivesAt,
      at: arrivesAt + this.#back.waitMs(now) + this.#back.drawLatency(),
    });
  }

  /** TCP needs both directions. */
  get #isPassable(): boolean {
    return !this.#there.isCut && !this.#back.isCut && this.#there.model.loss < 1 && this.#back.model.loss < 1;
  }

  #takeReport(): void {
    const { at, peerAt, bytes } = this.#reports.shift()!;
    if (!this.#isPassable || !isRunning(this.#back.sender)) return;
    const before = this.window.bytes;
    this.window.progressed(bytes, at, peerAt);
    this.deliveredBytes += before - this.window.bytes;
    this.#back.arrived(at, 0);
  }

  #takeAnswer(at: number): void {
    const answers = this.#answers;
    const peer = this.#back.sender;
    if (!isRunning(this.#there.sender)) answers[0]!.at = this.#timeline.now + orderGapMs;
    else if (this.#phase === "up" && !peer.leads(this.#incarnation)) this.#retry(at);
    else if (this.#isPassable && isRunning(peer)) this.#accept(at);
    else if (this.#phase === "opening" || at - answers[0]!.askedAt >= silenceMs) this.#retry(at);
    else answers[0]!.at = at + repeatMs;
  }

  #retry(at: number): void {
    this.#hasFailed = this.#phase === "opening";
    const idleMs = this.#outbox ? 0 : at - this.#usedAt;
    this.#open(at + (this.#hasFailed && idleMs >= unusedMs ? idleMs / 4 : repeatMs));
  }

  #accept(at: number): void {
    const answers = this.#answers;
    const before = this.window.bytes;
    const { arrivesAt } = answers.shift()!;
    if (answers[0]) answers[0].at = Math.max(answers[0].at, at);
    const isHandshake =
      this.#phase === "opening" && answers.length === 0 && this.#there.model.openingRoundTrips;
    this.#back.arrived(at, 0);
    this.#phase = "up";
    this.#hasFailed = false;
    this.#incarnation = this.#back.sender.incarnation;
    if (isHandshake) {
      // The first question precedes all data, so it measures the bare round trip.
      this.window = new Window(limits, 0, this.#there.uplink.siblings);
      return this.#ask(at);
    }
    this.window.answered(at, Math.min(at, arrivesAt));
    this.deliveredBytes += before - this.window.bytes;
    this.roundTripMs = this.window.pace.roundTripMs;
  }
}

function isRunning({ up, held, host }: Machine): boolean {
  return up && held === undefined && !host.transport.isClosed;
}
