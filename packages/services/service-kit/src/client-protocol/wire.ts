import { FairQueue, type QueuedCall } from "@coterie/log-engine/internal";
import type { Cancel, Clock } from "@coterie/ports";
import { ByteWindow } from "./byte-window.ts";
import type { Carrier } from "./carrier.ts";
import { FrameWriter, headerBytes, type Kind, kinds, type Message } from "./frames.ts";

/** A call or an answer. */
export interface Parcel {
  readonly kind: Kind;
  readonly number: number;
  readonly value: Uint8Array;
  /**
   * The lanes `side` and `main` keep their order, and get equal shares of the link. An `urgent` parcel goes at once, or in the
   * side lane if it is large.
   */
  readonly lane: "urgent" | "side" | "main";
  /** Set for the answer to a read, which a refusal may replace. */
  readonly read?: QueuedCall | undefined;
}

interface Place<Sent> extends QueuedCall {
  readonly parcel: Sent;
  /** The bytes that have not left. */
  left: number;
}

interface Lane<Sent> {
  readonly queue: FairQueue<Place<Sent>>;
  /** The parcel that has left in part, and when it began to. */
  current: Place<Sent> | undefined;
  startedAt: number;
  bytes: number;
}

export interface WireOwner<Sent> {
  /** The largest value that may arrive. */
  readonly bytesMax: number;
  /** Called for each piece that leaves. Returns the time limit for the message's header. */
  sending?(parcel: Sent, now: number): number;
  /** The other end will never see this parcel. */
  refuse?(parcel: Sent, waitedMs: number): void;
}

/** A value of this size delays others only briefly, even on a slow link. */
export const shortBytes = 4_096;
/** The result of a write fits into this size, and so does its refusal. */
const briefBytes = 1_024;
const laneCount = 2;

/** A client also cancels a call that has timed out. That message may travel a little faster than the call did. */
export const hasExpired = ({ deadline }: QueuedCall, now: number): boolean => deadline - now < 50;

/**
 * One end of a connection. It keeps few bytes in flight, and sends large values in pieces, so that urgent messages overtake them.
 * Without `isPaced`, it sends everything at once and in order, unless it is held.
 * The parcels of one turn of the event loop share a frame.
 */
export class Wire<Sent extends Parcel> {
  /** False for a local client, which needs no pieces and receipts. */
  isPaced = false;
  readonly #clock: Clock;
  readonly #owner: WireOwner<Sent>;
  readonly #writer: FrameWriter;
  readonly #window: ByteWindow;
  readonly #main: Lane<Sent> = this.#newLane();
  readonly #side: Lane<Sent> = this.#newLane();
  readonly #places: Map<number, Place<Sent>> = new Map();
  readonly #arriving: Map<number, { readonly value: Uint8Array; length: number }> = new Map();
  /** How many more bytes the side lane has sent than the main lane, while both had parcels. */
  #sideLead = 0;
  #isHeld = false;
  #cancelFlush: Cancel | undefined;

  constructor(clock: Clock, carrier: Carrier, owner: WireOwner<Sent>) {
    this.#clock = clock;
    this.#owner = owner;
    this.#window = new ByteWindow(clock);
    this.#writer = new FrameWriter((frame) => carrier.send(frame));
  }

  #newLane(): Lane<Sent> {
    const queue = new FairQueue<Place<Sent>>(({ parcel }, waitedMs) => {
      this.withdraw(parcel.number);
      this.#owner.refuse?.(parcel, waitedMs);
    });
    return { queue, current: undefined, startedAt: 0, bytes: 0 };
  }

  get queuedBytes(): number {
    return this.#main.bytes + this.#side.bytes;
  }

  get awaitsReceipt(): boolean {
    return this.#window.awaitsReceipt;
  }

  get queuedSideBytes(): number {
    return this.#side.bytes;
  }

  /** Whether a value has arrived only in part. */
  get isReceiving(): boolean {
    return this.#arriving.size > 0;
  }

  isQueued(number: number): boolean {
    return this.#places.has(number);
  }

  /** Sends a short message about the connection or a call, ahead of all parcels. */
  tell(message: Message): void {
    this.#writer.add(message);
    this.#hurry();
  }

  /** Asks the other end for a receipt. */
  probe(now: number): void {
    this.#window.probed(now);
    this.#writer.add({ kind: kinds.probe, number: 0 });
    this.flush();
  }

  readonly flush = (): void => {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#writer.flush();
  };

  /** A renewal or an acknowledgement must leave before the next handler runs, which may block or end the process. */
  #hurry(): void {
    queueMicrotask(this.flush);
  }

  send(parcel: Sent, now: number): void {
    const { length } = parcel.value;
    if (
      !(this.isPaced || this.#isHeld) ||
      (parcel.lane === "urgent" && length <= shortBytes) ||
      (this.#places.size === 0 && length <= this.#window.pieceBytes && this.#isOpenFor(parcel))
    )
      return this.#write(parcel, parcel.value, true, now);
    const { deadline = Infinity, limitMs = Infinity } = parcel.read ?? {};
    const place = { parcel, left: length, cost: length, since: now, deadline, limitMs };
    const lane = this.#laneOf(parcel);
    lane.queue.add(place, now);
    lane.bytes += length;
    this.#places.set(parcel.number, place);
    this.#pump(now);
  }

  /** Drops a parcel unless all of it has left. Returns true if so: the other end will then never see it. */
  withdraw(number: number, isCancelled: boolean = false): boolean {
    const place = this.#places.get(number);
    if (place === undefined) return false;
    const lane = this.#laneOf(place.parcel);
    if (isCancelled && hasExpired(place, this.#clock.now())) lane.queue.missed(place, this.#clock.now());
    this.#places.delete(number);
    lane.queue.delete(place);
    lane.bytes -= place.left;
    if (lane.current !== place) return true;
    lane.current = undefined;
    this.tell({ kind: kinds.cancel, number });
    return true;
  }

  #laneOf({ lane }: Sent): Lane<Sent> {
    return lane === "main" ? this.#main : this.#side;
  }

  #isOpenFor({ kind, value }: Sent): boolean {
    const isBrief = (kind === kinds.result || kind === kinds.error) && value.length <= briefBytes;
    return !this.#isHeld && (isBrief ? this.#window.isOpenForBrief : this.#window.isOpen);
  }

  #pump(now: number): void {
    const [main, side] = [this.#main, this.#side];
    while (this.#places.size > 0) {
      const lane = side.bytes > 0 && (main.bytes === 0 || this.#sideLead <= 0) ? side : main;
      const next = lane.current ?? lane.queue.next(now)!;
      if (!this.#isOpenFor(next.parcel)) return;
      if (lane.current === undefined) {
        lane.current = next;
        lane.queue.take(lane.current, now);
        lane.startedAt = now;
      }
      const { parcel, left } = lane.current;
      const bytes = Math.min(left, this.#window.pieceBytes);
      const from = parcel.value.length - left;
      if (main.bytes > 0 && side.bytes > 0) this.#sideLead += lane === side ? bytes : -bytes;
      lane.current.left -= bytes;
      lane.bytes -= bytes;
      if (bytes === left) {
        this.#places.delete(parcel.number);
        lane.current = undefined;
        lane.queue.completed(now - lane.startedAt + this.#window.roundMs, now);
      }
      this.#write(parcel, parcel.value.subarray(from, from + bytes), bytes === left, now);
    }
  }

  #write(parcel: Sent, value: Uint8Array, isLast: boolean, now: number): void {
    const { kind, number } = parcel;
    const timeoutMs = this.#owner.sending?.(parcel, now) ?? 0;
    if (isLast) this.#writer.add({ kind, number, timeoutMs, value });
    else this.#writer.add({ kind: kinds.piece, number, timeoutMs: parcel.value.length, value });
    if (kind === kinds.urgentCall) this.#hurry();
    else this.#cancelFlush ??= this.#clock.wake(now, this.flush);
    if (this.isPaced && this.#window.sent(headerBytes + value.length, now)) this.probe(now);
  }

  /** Returns the whole message, if it is for the owner. Throws `RangeError` if the other end breaks the protocol. */
  receive(message: Required<Message>): Required<Message> | undefined {
    const { kind, number } = message;
    if (kind === kinds.probe) return void this.tell({ kind: kinds.receipt, number: this.#clock.now() >>> 0 });
    if (kind === kinds.receipt || kind === kinds.hold) {
      const now = this.#clock.now();
      if (kind === kinds.hold) this.#isHeld = number === 1;
      else this.#window.confirmed(now, number);
      return void this.#pump(now);
    }
    if (!this.isPaced) return message;
    if (kind === kinds.cancel) this.#arriving.delete(number);
    return kind === kinds.piece || this.#arriving.has(number) ? this.#join(message) : message;
  }

  #join(message: Required<Message>): Required<Message> | undefined {
    const { kind, number, timeoutMs: wholeBytes, value } = message;
    if (!this.#arriving.has(number)) {
      if (this.#arriving.size === laneCount || wholeBytes > this.#owner.bytesMax)
        throw new RangeError("The pieces are too many or too large.");
      this.#arriving.set(number, { value: Buffer.allocUnsafeSlow(wholeBytes), length: 0 });
    }
    const whole = this.#arriving.get(number)!;
    whole.value.set(value, whole.length);
    whole.length += value.length;
    if (kind === kinds.piece) return undefined;
    if (whole.length < whole.value.length) throw new RangeError("A piece is missing.");
    this.#arriving.delete(number);
    return { ...message, value: whole.value };
  }
}
