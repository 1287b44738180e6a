import type { Cancel, Clock } from "@coterie/host";
import { ByteWindow } from "./byte-window.ts";
import type { Carrier } from "./carrier.ts";
import { DeadlineQueue, type Place } from "./deadline-queue.ts";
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
  /** The parcel is refused if it would not arrive by this time. */
  readonly refuseAt: number;
}

export interface WireOwner<Sent> {
  /** The largest value that may arrive. */
  readonly bytesMax: number;
  /** Called for each piece that leaves. Returns the time limit for the message's header. */
  sending?(parcel: Sent, now: number): number;
  /** The other end will never see this parcel. */
  refuse(parcel: Sent, neededMs: number): void;
}

/** A value of this size delays others only briefly, even on a slow link. */
export const shortBytes = 4_096;
/** The result of a write fits into this size, and so does its refusal. */
const briefBytes = 1_024;
const laneCount = 2;

/**
 * One end of a connection. It keeps few bytes in flight, and sends large values in pieces, so that urgent messages overtake them.
 * Until `isPaced` is set, it sends everything at once and in order. The parcels of one turn of the event loop share a frame.
 */
export class Wire<Sent extends Parcel> {
  /** Whether both ends have agreed on pieces and receipts. */
  isPaced = false;
  readonly #clock: Clock;
  readonly #owner: WireOwner<Sent>;
  readonly #writer: FrameWriter;
  readonly #window: ByteWindow;
  readonly #main: DeadlineQueue<Sent> = this.#newLane();
  readonly #side: DeadlineQueue<Sent> = this.#newLane();
  readonly #places: Map<number, Place<Sent>> = new Map();
  readonly #arriving: Map<number, { readonly value: Uint8Array; length: number }> = new Map();
  /** How many more bytes the side lane has sent than the main lane, while both had parcels. */
  #sideLead = 0;
  /** When the probes without a receipt were sent, and how long the last receipt took. */
  readonly #probedAt: number[] = [];
  #roundMs = 0;
  #isHeld = false;
  #cancelFlush: Cancel | undefined;

  constructor(clock: Clock, carrier: Carrier, owner: WireOwner<Sent>) {
    this.#clock = clock;
    this.#owner = owner;
    this.#window = new ByteWindow(clock);
    this.#writer = new FrameWriter((frame) => carrier.send(frame));
  }

  #newLane(): DeadlineQueue<Sent> {
    return new DeadlineQueue({
      underWay: () => this.#window.inFlight,
      roundMs: () => this.#roundMs,
      refuse: (parcel, neededMs) => {
        this.#forget(parcel.number);
        this.#owner.refuse(parcel, neededMs);
      },
    });
  }

  get queuedBytes(): number {
    return this.#main.cost + this.#side.cost;
  }

  get queuedSideBytes(): number {
    return this.#side.cost;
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
    this.#probedAt.push(now);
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
      !this.isPaced ||
      (parcel.lane === "urgent" && length <= shortBytes) ||
      (this.#places.size === 0 && length <= this.#window.pieceBytes && this.#isOpenFor(parcel))
    )
      return this.#write(parcel, parcel.value, true, now);
    const place = this.#laneOf(parcel).add(parcel, length, parcel.refuseAt, now);
    if (place) this.#places.set(parcel.number, place);
    this.#pump(now);
  }

  /** Drops a parcel unless all of it has left. Returns true if so: the other end will then never see it. */
  withdraw(number: number): boolean {
    const place = this.#places.get(number);
    if (place === undefined) return false;
    this.#laneOf(place.item).remove(place);
    this.#forget(number);
    return true;
  }

  #forget(number: number): void {
    const place = this.#places.get(number);
    this.#places.delete(number);
    if (place && place.cost < place.item.value.length) this.tell({ kind: kinds.cancel, number });
  }

  #laneOf({ lane }: Sent): DeadlineQueue<Sent> {
    return lane === "main" ? this.#main : this.#side;
  }

  #isOpenFor({ kind, value }: Sent): boolean {
    const isBrief = (kind === kinds.result || kind === kinds.error) && value.length <= briefBytes;
    return !this.#isHeld && (isBrief ? this.#window.isOpenForBrief : this.#window.isOpen);
  }

  #pump(now: number): void {
    const [main, side] = [this.#main, this.#side];
    while (this.#places.size > 0) {
      const lane = side.first && (!main.first || this.#sideLead <= 0) ? side : main;
      const { item, cost: left } = lane.first!;
      if (!this.#isOpenFor(item)) return;
      const bytes = Math.min(left, this.#window.pieceBytes);
      const from = item.value.length - left;
      if (main.first && side.first) this.#sideLead += lane === side ? bytes : -bytes;
      if (bytes === left) this.#places.delete(item.number);
      this.#write(item, item.value.subarray(from, from + bytes), bytes === left, now, lane.underWayMs);
      lane.drain(now, bytes);
    }
  }

  /** `travelMs` comes off the time limit. Otherwise the other end would begin work whose answer comes too late. */
  #write(parcel: Sent, value: Uint8Array, isLast: boolean, now: number, travelMs = 0): void {
    const { kind, number } = parcel;
    const leftMs = this.#owner.sending?.(parcel, now) ?? 0;
    const timeoutMs = Number.isFinite(parcel.refuseAt) ? Math.max(0, leftMs - travelMs) : leftMs;
    if (isLast) this.#writer.add({ kind, number, timeoutMs, value });
    else this.#writer.add({ kind: kinds.piece, number, timeoutMs: parcel.value.length, value });
    if (kind === kinds.urgentCall) this.#hurry();
    else this.#cancelFlush ??= this.#clock.wake(now, this.flush);
    if (this.isPaced && this.#window.sent(headerBytes + value.length, now)) this.probe(now);
  }

  /** Returns the whole message, if it is for the owner. Throws `RangeError` if the other end breaks the protocol. */
  receive(message: Required<Message>): Required<Message> | undefined {
    const { kind, number } = message;
    if (!this.isPaced) return message;
    if (kind === kinds.probe) return void this.tell({ kind: kinds.receipt, number: 0 });
    if (kind === kinds.receipt || kind === kinds.hold) {
      const now = this.#clock.now();
      if (kind === kinds.hold) this.#isHeld = number === 1;
      else {
        this.#window.confirmed(now);
        this.#roundMs = now - this.#probedAt.shift()!;
      }
      return void this.#pump(now);
    }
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
