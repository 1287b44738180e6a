import { guarded } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { LinkKind, type LinkMessage } from "../gen/link.ts";
import { judge } from "../greeting.ts";
import { CutOffs, cutOffReason } from "../link/cut-offs.ts";
import type { Progress } from "../link/opening.ts";
import { OutgoingLink, unusedMs } from "../link/outgoing.ts";
import type { Pace } from "../link/pace.ts";
import { Transfers } from "../link/transfers.ts";
import { Outbox } from "../outbox/outbox.ts";
import { ReversedConnection } from "../reverse/connection.ts";
import { Direction } from "../reverse/direction.ts";
import { WayBack } from "../reverse/way-back.ts";
import { type Connection, type ConnectionUser, endingMax } from "../sockets.ts";
import { frameBytes, type SealedFrame } from "../wire/frame.ts";
import { linkFrame, linkMagic, question } from "../wire/link-frame.ts";
import { refusalOfVersion } from "../wire/version.ts";
import { createHello } from "./hello.ts";
import { publishChange } from "./link-changes.ts";
import type { LinkParts, LinkTarget } from "./link-parts.ts";

/** The time that a peer gets to replace a carrier, before a failed dial reports it as unreachable. */
const returnMs = 1_000;

/** Sends to one peer on one lane. `OutgoingLink` decides; this class has the outbox, the timer and the connection. */
export class ZmqLink implements ConnectionUser {
  readonly outbox: Outbox;
  readonly #target: LinkTarget;
  readonly #parts: LinkParts;
  readonly #state: OutgoingLink;
  readonly #direction: Direction;
  readonly wayBack: WayBack;
  #connection: Connection | undefined;
  /** The same as `#connection`, if that is reversed. */
  #reversed: ReversedConnection | undefined;
  #serverKey: string | undefined;
  /** Whether the link was opened only to show the peer that this node can reach it. */
  isTrial = false;
  /** The address of the current connection. */
  #address = "";
  #cancel: Cancel = () => {};
  /** Whether the link was used in this turn. */
  isScheduled = false;
  readonly #transfers = new Transfers();
  readonly #cutOffs = new CutOffs();
  /** Whether an attempt to connect has failed since the link became unused. */
  isStranded = false;
  /** Whether the peer has asked for unused links to be closed. */
  isPeerCrowded = false;
  #closed = false;
  /** Undefined before the first message. */
  #hasOnlyUpkeep: boolean | undefined;
  #ups = 0;
  /** When the current or most recent connection was started. */
  #begunAt = 0;
  /** When the link last had something to send. */
  usedAt: number;
  #flushed: (() => void)[] = [];

  constructor(target: LinkTarget, parts: LinkParts) {
    this.#target = target;
    this.#parts = parts;
    this.outbox = new Outbox(parts.settings.limits);
    this.#state = new OutgoingLink(
      parts.settings.link,
      parts.clock.wall() - parts.clock.now(),
      parts.siblings,
    );
    this.#direction = new Direction(target.peer, target.lane, target.ways, parts.carriers);
    this.wayBack = new WayBack(target.ways, parts.carried);
    this.usedAt = parts.clock.now();
    this.#advance();
  }

  /** Whether the link has nothing more to send. Its last messages may still be in the socket. */
  get idle(): boolean {
    return this.outbox.records === 0 && !this.#connection?.sending;
  }

  get awaitsAcknowledgement(): boolean {
    return this.#state.phase === "up" && this.#state.window.frames > 0;
  }

  /** Whether the link is up, and the peer has acknowledged every message. */
  get isSettled(): boolean {
    return this.#state.phase === "up" && this.outbox.records === 0 && this.#state.window.frames === 0;
  }

  /** Whether the link cannot connect and has nothing worth keeping. A peer that was given up before gets one attempt. */
  get isFutile(): boolean {
    return (
      (this.isStranded || (this.#isStillGone && this.#state.phase === "pause")) && this.outbox.isDroppable
    );
  }

  /** An attempt that has timed out does not count, because the next one gets more time. */
  get #isStillGone(): boolean {
    const { givenUpAt, heardAt } = this.#target.traffic;
    return givenUpAt > heardAt && this.#state.opening.connectMs === this.#parts.settings.connectTimeoutMs;
  }

  get isReversed(): boolean {
    return this.#reversed !== undefined && this.#state.phase === "up";
  }

  /** Whether the peer can be dialed again. The link first waits until everything is acknowledged, so nothing is lost. */
  get #isReturning(): boolean {
    return this.isReversed && this.#target.ways.there === "dialed";
  }

  /** Whether only upkeep needs the link. A link that is reversed, or may carry a reversed one, has another use. */
  get servesOnlyUpkeep(): boolean {
    return this.#hasOnlyUpkeep === true && this.#reversed === undefined && !this.wayBack.isExpected;
  }

  get isOpening(): boolean {
    return this.#state.phase === "opening" && this.#state.opening.failures === 0;
  }

  get cannotConnect(): boolean {
    return this.#hasOnlyUpkeep === false && this.#state.phase !== "up" && !this.isOpening;
  }

  /** Undefined unless the link is up. */
  get pace(): Pace | undefined {
    return this.#state.phase === "up" ? this.#state.window.pace : undefined;
  }

  get graceMs(): number {
    return this.#state.graceMs;
  }

  /** Whether the link works, and a message of this channel waits for it or a large one is in flight. */
  isSending(channel: number): boolean {
    const { phase, heardAt, window } = this.#state;
    const { clock, settings } = this.#parts;
    const silentMs = window.askedAt === undefined ? 0 : clock.now() - Math.max(heardAt, window.askedAt);
    if (phase !== "up" || silentMs > settings.heartbeatTimeoutMs + this.graceMs) return false;
    return this.#transfers.has(channel, window) || this.outbox.has(channel);
  }

  // --- Sending ---------------------------------------------------------------------------------------------------

  /** A message was offered to the link. */
  used(isUpkeep: boolean): void {
    this.#hasOnlyUpkeep = isUpkeep && this.#hasOnlyUpkeep !== false;
  }

  /** Call this after offering a record to the outbox. Full frames are sent at once, the open frame at the end of the turn. */
  notify(): void {
    if (this.outbox.hasSealed && this.#state.ready) this.#connection?.send();
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.#parts.flushQueue.add(this);
  }

  flush(): void {
    this.isScheduled = this.isTrial = false;
    this.outbox.endTurn();
    this.usedAt = this.#parts.clock.now();
    if (this.isStranded) {
      this.isStranded = false;
      this.#state.retryNow();
      this.#advance();
    }
    if (this.#state.ready) this.#connection?.send();
  }

  /** Resolves when the outbox is empty, and the peer has acknowledged every frame or the connection has ended. */
  flushed(): Promise<void> {
    this.flush();
    return new Promise((resolve) => {
      this.#flushed.push(resolve);
      this.#resolveFlushed();
    });
  }

  next(): SealedFrame | undefined {
    if (this.outbox.records === 0 || !this.#state.ready || this.#isReturning) return undefined;
    const { window, pieceBytesMax } = this.#state;
    const { pieceBytes } = window;
    const bytesMax = pieceBytesMax || Number.POSITIVE_INFINITY;
    const frame = this.outbox.take({
      pieceBytes: Math.min(pieceBytes, bytesMax),
      wholeBytes: Math.min(2 * pieceBytes, bytesMax),
      canSplit: pieceBytesMax > 0,
      isFull: !window.open,
    });
    if (frame === undefined) return undefined;
    const bytes = frameBytes(frame);
    window.sent(bytes, this.#parts.clock.now(), frame.filled);
    this.#transfers.sent(frame, bytes, window);
    this.outbox.setInFlight(window.bytes);
    if (window.questionDue) this.#ask();
    return frame;
  }

  sent(frame: SealedFrame): void {
    if (frame.records === 0) return;
    const { counters } = this.#parts;
    counters.framesSent++;
    counters.recordsSent += frame.records;
    counters.bytesSent += frame.pieceOf?.bytes ?? frameBytes(frame);
  }

  returned(frame: SealedFrame): void {
    // A watched record could no longer be taken back, so its frame is lost with the connection, like those in flight.
    if (this.#closed || frame.isWatched) this.#parts.counters.droppedLinkClosed += frame.records;
    else if (frame.pieceOf === undefined) this.outbox.putBack(frame);
  }

  idled(): void {
    this.#connection?.listen();
    if (this.#isReturning && this.#awaitAcknowledgement()) this.#reconnect();
    this.#resolveFlushed();
  }

  /** Returns true if the peer has acknowledged every frame. Otherwise, it makes sure that an answer will come. */
  #awaitAcknowledgement(): boolean {
    const { frames, askedAt } = this.#state.window;
    if (frames > 0 && askedAt === undefined) this.#ask();
    return frames === 0;
  }

  #resolveFlushed(): void {
    if (this.#flushed.length === 0 || !this.idle) return;
    // Lingering is not enough: the ROUTER does not linger, and the peer's next answer resets a closed socket of libzmq.
    if (this.#state.phase === "up" && !this.#awaitAcknowledgement()) return;
    const flushed = this.#flushed;
    this.#flushed = [];
    for (const resolve of flushed) resolve();
  }

  // --- Messages of the peer --------------------------------------------------------------------------------------

  /** A pending receive slows down sending. While sending, the link therefore listens only if the window is full. */
  get listening(): boolean {
    const { phase, window } = this.#state;
    if (phase === "opening") return true;
    const isAwaiting = window.askedAt !== undefined || this.wayBack.isExpected;
    return isAwaiting && !(this.#connection?.sending && window.open);
  }

  received(message: LinkMessage): void {
    const { id: peer } = this.#parts.self;
    const { kind, reason, address } = message;
    this.#state.heardAt = this.#parts.clock.now();
    const isUp = this.#state.phase === "up";
    if (isUp && (kind === LinkKind.ANSWER || kind === LinkKind.PROGRESS)) this.#acknowledged(message);
    else if (kind === LinkKind.ANSWER) this.#greeted(message);
    else if (kind === LinkKind.REFUSAL) this.#break(reason);
    else if (kind === LinkKind.OPEN && isUp)
      this.#parts.openLink(this.#target.peer, message.bulk ? "bulk" : "control");
    else if (kind === LinkKind.RIVAL)
      this.#parts.refused.refuse({
        peer,
        address,
        reason: `another process uses the id of this node, and "${this.#target.peer}" refuses it`,
        by: "there",
      });
  }

  carried(header: Buffer, parts: readonly Buffer[]): void {
    const now = this.#parts.clock.now();
    // The answer to this link's question may wait behind the peer's data.
    if (parts[0] !== undefined && parts[0][0] !== linkMagic) this.#state.heardAt = this.usedAt = now;
    this.wayBack.receive(now, header, parts);
  }

  #acknowledged({ kind, receivedBytes, crowded, clockMs }: LinkMessage): void {
    const { window } = this.#state;
    const { traffic } = this.#target;
    const now = this.#state.heardAt;
    const peerNow = Number.isFinite(clockMs) ? clockMs : now;
    const before = window.deliveredBytes;
    if (kind === LinkKind.PROGRESS) window.progressed(receivedBytes, now, peerNow);
    else {
      this.outbox.reuse(window.answered(now, peerNow));
      this.isPeerCrowded = crowded;
    }
    if (this.#reversed === undefined) this.#direction.dialAnswered();
    traffic.heardAt = now;
    traffic.deliveredBytes += window.deliveredBytes - before;
    traffic.roundTripMs = window.pace.roundTripMs ?? traffic.roundTripMs;
    this.outbox.setInFlight(window.bytes);
    // The window may have shrunk below the bytes that no question follows yet.
    if (window.questionDue) this.#ask();
    this.#connection?.send();
  }

  #greeted(message: LinkMessage): void {
    const { peer } = this.#target;
    if (message.node !== peer) return this.#break(`this is "${message.node}", not "${peer}"`);
    const { settings, refused, counters } = this.#parts;
    const outdated = refusalOfVersion(message.wire, peer, this.#address);
    if (outdated !== undefined) {
      counters.refusedHere++;
      refused.refuse(outdated);
      return this.#break("");
    }
    const reason = judge(settings.greeting, peer, message.greeting, "admits", this.#address);
    if (reason !== undefined) {
      counters.refusedHere++;
      refused.refuse({ peer, address: this.#address, reason, by: "here" });
      this.#connection?.sendFirst(linkFrame({ kind: LinkKind.REFUSAL, reason }));
      return this.#break("", settings.lingerMs);
    }
    this.#state.pieceBytesMax = message.pieceBytesMax;
    if (message.reversible) this.wayBack.open({ connection: this.#connection!, peer, key: this.#serverKey });
    this.#admitted();
  }

  // --- Connections -----------------------------------------------------------------------------------------------

  progressed(progress: Progress): void {
    if (this.#state.phase !== "opening") return;
    this.#state.progressed(this.#parts.clock.now(), progress);
    this.#advance();
  }

  cutOff(): void {
    if (this.#parts.settings.security !== undefined) this.#cutOffs.note();
  }

  /** The connection has ended. `reason` is the peer's reason for refusing this node, if any. */
  broken(reason?: string): void {
    if (this.#connection === undefined) return;
    const { clock, settings, unreachable } = this.#parts;
    const wasReversed = this.isReversed;
    const wasUp = this.#state.phase === "up";
    const ageMs = clock.now() - this.#begunAt;
    this.#break(reason);
    if (reason || wasReversed || this.#target.lane !== "control" || unreachable.size === 0) return;
    // A live peer may close a connection, too. The next attempt tells the difference, so it is made at once.
    if (wasUp && ageMs >= settings.link.pauseMs) {
      this.#state.retryNow();
      this.#advance();
    }
    // An attempt that has timed out says nothing, because the peer may only be busy.
    if (!wasUp && ageMs < settings.connectTimeoutMs / 2) this.#reportUnreachable();
  }

  #reportUnreachable(): void {
    const { peer, lane } = this.#target;
    if (lane !== "control" || this.#direction.expectsFailure) return;
    for (const listener of [...this.#parts.unreachable])
      if (this.#parts.unreachable.has(listener)) guarded("A listener of onUnreachable", () => listener(peer));
  }

  #break(reason?: string, lingerMs = 0): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    const { counters, refused, clock } = this.#parts;
    const { peer, location } = this.#target;
    const wasUp = this.#state.phase === "up";
    counters.framesInDoubt += this.#state.window.frames;
    const wasReversed = this.#reversed !== undefined;
    const reverses = !wasUp && this.#direction.failed(wasReversed, this.#begunAt, reason);
    const isFromStranger = !wasReversed && this.#direction.isFromStranger(reason);
    if (isFromStranger) this.#state.heardAt = Number.NEGATIVE_INFINITY;
    this.#pause();
    if (reverses) this.#state.deadline = clock.now();
    else if (wasUp && wasReversed) this.#state.deadline = clock.now() + returnMs;
    this.#disconnect(lingerMs);
    this.#transfers.clear();
    this.outbox.restart();
    if (reason && !reverses && !isFromStranger) {
      counters.refusedThere++;
      refused.refuse({ peer, address: this.#address, reason, by: "there" });
    }
    this.#cutOffs.ended(reason !== undefined);
    // The address of a peer behind NAT may lead to another node.
    if (this.#cutOffs.areMany && !reverses && this.#target.ways.there !== "reversed")
      refused.refuse({ peer, address: this.#address, reason: cutOffReason, by: "there" });
    if (wasUp) publishChange(this.#parts.self.id, this.#target, false);
    else if (!wasReversed) location.failed(this.#address);
    this.#resolveFlushed();
    this.#advance();
    if (isFromStranger) this.#reportUnreachable();
  }

  #pause(): void {
    const { clock, warnings } = this.#parts;
    const now = clock.now();
    const hasFailed = this.#state.phase === "opening";
    // libzmq does not answer a key that it does not know.
    const keys = this.#parts.settings.security ? ", and that the peer has this node's key" : "";
    if (hasFailed && this.#state.opening.failed(now) && this.#target.ways.there !== "reversed")
      warnings.report(
        this.#target.peer,
        `attempts to reach ${this.#address} keep timing out. Check that machine, the network and the name server${keys}`,
      );
    const idleMs = hasFailed && !this.outbox.isAwaited ? this.wayBack.idleMs(now, this.usedAt) : 0;
    this.isStranded = idleMs >= unusedMs;
    if (this.#isStillGone) this.#state.slowDown();
    this.#state.broken(now, Math.random(), idleMs);
  }

  failed(error: unknown): void {
    this.#parts.counters.linkFailures++;
    this.#parts.warnings.report(this.#target.peer, error);
  }

  /** The peer's address may have changed. Closes a connection to the old address, and connects without a pause. */
  moved(): void {
    this.#reversed?.check();
    if (this.#reversed !== undefined) return;
    if (this.#connection === undefined && this.#target.ways.there === "reversed") {
      this.#state.deadline = Math.min(this.#state.deadline, this.#parts.clock.now() + returnMs);
      this.#advance();
    } else if (this.#connection === undefined || this.#address !== this.#target.location.address)
      this.#reconnect();
  }

  /** The peer has offered a new carrier. */
  offered(): void {
    this.#reversed?.check();
    if (this.#reversed !== undefined || this.#state.phase === "up") return;
    if (this.#target.ways.there !== "reversed") return this.#advance();
    this.#direction.reverse();
    this.#reconnect();
  }

  /** Call this every second. */
  tick(): void {
    this.wayBack.ask();
    if (this.#reversed?.takeArrivals()) this.#state.heardAt = this.#parts.clock.now();
    if (this.#state.phase === "opening") this.#reversed?.check();
  }

  #reconnect(): void {
    this.#break();
    this.#state.retryNow();
    this.#advance();
  }

  /** Counts what the peer may not get, and closes the socket, which keeps sending accepted messages for up to `lingerMs`. */
  close(lingerMs: number): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancel();
    this.#parts.counters.droppedLinkClosed += this.outbox.clear();
    if (this.#state.phase === "up") {
      this.#parts.counters.framesInDoubt += this.#state.window.frames;
      publishChange(this.#parts.self.id, this.#target, false);
    }
    this.#disconnect(this.#state.window.frames > 0 ? lingerMs : 0);
    for (const resolve of this.#flushed) resolve();
  }

  /** Does what is due, and sets the timer for the next deadline. */
  #advance(): void {
    if (this.#closed) return;
    const { clock } = this.#parts;
    this.#cancel();
    const task = this.#state.advance(clock.now());
    if (task === "connect") this.#connect();
    else if (task === "ask") {
      this.outbox.shrink();
      this.#transfers.forgetDelivered(this.#state.window);
      this.#ask();
    } else if (task === "break") return this.#break();
    const { phase, opening, deadline } = this.#state;
    const isDialing = phase === "opening" && this.#reversed === undefined;
    const stalledAt = isDialing ? this.#direction.stalledAt(opening.progressedAt) : Number.POSITIVE_INFINITY;
    if (clock.now() >= stalledAt) return this.#break();
    this.#cancel = clock.wake(Math.min(deadline, stalledAt), () => this.#advance());
  }

  #connect(): void {
    const { location, peer, lane } = this.#target;
    const { self, sockets, settings, proofs, ending, clock, carriers } = this.#parts;
    this.#address = location.address;
    this.#begunAt = clock.now();
    try {
      if (ending.size >= endingMax) throw new Error("too many connections are being closed");
      const [number, isReversed] = [this.#parts.nextConnection(), this.#direction.begin()];
      const outgoing = createHello(self, this.#target, number, settings, proofs, isReversed);
      this.#serverKey = outgoing.serverKey;
      const { connectMs, failures } = this.#state.opening;
      const options = { ...outgoing, connectMs, failures, stalledMs: this.#state.stalledMs, isCarrier: true };
      if (isReversed)
        this.#reversed = new ReversedConnection({ peer, lane, number, sockets, carriers }, this);
      this.#connection = this.#reversed ?? sockets.connect(this.#address, options, this);
      this.#connection.sendFirst(outgoing.hello);
    } catch (error) {
      this.failed(error);
      this.#direction.failed(false, this.#begunAt, undefined);
      this.#pause();
    }
  }

  #disconnect(lingerMs: number): void {
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#connection = this.#reversed = undefined;
    this.wayBack.close();
    const { ending } = this.#parts;
    ending.add(connection);
    void connection.ended.then(() => ending.delete(connection));
    connection.close(lingerMs);
  }

  #admitted(): void {
    const { clock, counters, refused } = this.#parts;
    if (this.#state.phase !== "opening") return;
    this.#state.admitted(clock.now());
    this.#direction.succeeded(this.isReversed);
    if (++this.#ups > 1) counters.reconnects++;
    refused.admit(this.#target.peer, "there");
    publishChange(this.#parts.self.id, this.#target, true);
    this.#target.traffic.heardAt = this.usedAt = clock.now();
    this.isStranded = false;
    this.outbox.endTurn();
    // This question precedes all data, so it measures the bare round trip.
    this.#ask();
    this.#advance();
  }

  #ask(): void {
    this.#state.window.asked(this.#parts.clock.now());
    this.#connection?.sendFirst(question);
    this.#connection?.listen();
  }
}
