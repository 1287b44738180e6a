import { Pace, type Siblings } from "./pace.ts";

/** How much may be in flight on one connection, however fast it is. */
export interface WindowLimits {
  readonly bytes: number;
  readonly frames: number;
}

/** A question that the peer has not answered yet: how much had been sent before the question, and when it was asked. */
interface Question {
  readonly bytes: number;
  readonly frames: number;
  readonly overdraft: number;
  readonly at: number;
  /** When the first frame after the previous question was sent. */
  readonly begunAt: number;
  readonly inFlight: number;
  readonly sendingMs: number;
  readonly arrivedAt: number | undefined;
}

/** A buffer that can be reused once the peer has received this many frames. */
interface Filled {
  readonly frames: number;
  readonly memory: Buffer;
}

/** A question follows this share of the window's frames, so that the answer arrives before the window is full. */
const askedShare = 0.25;
/** Small messages may exceed a full window by this many bytes, plus a share of the window. */
const overdraftBytes = 4 * 1024;
const overdraftShare = 1 / 8;

/**
 * The frames in flight on one connection. A connection neither loses nor reorders messages. The answer to a question therefore
 * acknowledges all frames that were sent before the question, and answers arrive in the order of the questions.
 */
export class Window {
  readonly #limits: WindowLimits;
  #bytes = 0;
  #frames = 0;
  #bytesTaken = 0;
  #framesTaken = 0;
  /** How much had been sent before the last question. */
  #bytesAsked = 0;
  #framesAsked = 0;
  readonly #questions: Question[] = [];
  readonly #filled: Filled[] = [];
  /** Whether the current buffer contains only frames that were sent over this connection. */
  #own = false;

  /** The bytes that were sent while the window was full. */
  #overdraft = 0;
  #overdraftTaken = 0;
  #begunAt: number | undefined;
  /** The peer's clock at its last answer, unless that has left no question open. */
  #arrivedAt: number | undefined;
  readonly pace: Pace;

  /** `wallOffsetMs` is the difference between the wall clock and `now`. All windows of one sender get the same `siblings`. */
  constructor(limits: WindowLimits, wallOffsetMs = 0, siblings: Siblings = {}) {
    this.#limits = limits;
    this.pace = new Pace(limits.bytes, wallOffsetMs, siblings);
  }

  /** All bytes that the peer has acknowledged. */
  get deliveredBytes(): number {
    return this.#bytesTaken;
  }

  /** The bytes that must still arrive before the peer can answer the oldest question. */
  get bytesBeforeAnswer(): number {
    return (this.#questions[0]?.bytes ?? this.#bytes) - this.#bytesTaken;
  }

  /** The length of the pieces of large messages. A question follows each. */
  get pieceBytes(): number {
    return this.pace.pieceBytes;
  }

  get bytes(): number {
    return this.#bytes - this.#bytesTaken;
  }

  get frames(): number {
    return this.#frames - this.#framesTaken;
  }

  /** Whether another frame may be sent. A frame of any length may be sent if none is in flight. */
  get open(): boolean {
    const overdraft = this.#overdraft - this.#overdraftTaken;
    return this.frames < this.#limits.frames && this.bytes - overdraft < this.pace.windowBytes;
  }

  /** Whether a frame of small messages may be sent, even if the window is full. */
  get openForSmall(): boolean {
    const { bytes, frames } = this.#limits;
    const allowed = Math.min(overdraftBytes + this.pace.windowBytes * overdraftShare, bytes * overdraftShare);
    return (
      this.open ||
      (this.#overdraft - this.#overdraftTaken < allowed && this.frames < frames * (1 + overdraftShare))
    );
  }

  get questionDue(): boolean {
    return (
      this.#bytes - this.#bytesAsked >= this.pieceBytes ||
      this.#frames - this.#framesAsked >= this.#limits.frames * askedShare
    );
  }

  /** When the oldest unanswered question was asked. */
  get askedAt(): number | undefined {
    return this.#questions[0]?.at;
  }

  /** Call this after sending a frame. `filled` is a full buffer that contains only earlier frames. */
  sent(bytes: number, now: number, filled?: Buffer): void {
    if (!this.open) this.#overdraft += bytes;
    this.#begunAt ??= now;
    this.#bytes += bytes;
    this.#frames++;
    if (filled === undefined) return;
    // The first buffer may contain frames of the previous connection, whose socket may still be reading them.
    if (this.#own) this.#filled.push({ frames: this.#frames, memory: filled });
    this.#own = true;
  }

  asked(now: number): void {
    this.#bytesAsked = this.#bytes;
    this.#framesAsked = this.#frames;
    const begunAt = this.#begunAt ?? now;
    this.#begunAt = undefined;
    const sendingMs = now - (this.#questions[0]?.begunAt ?? begunAt);
    this.#questions.push({
      bytes: this.#bytes,
      frames: this.#frames,
      overdraft: this.#overdraft,
      at: now,
      begunAt,
      inFlight: this.bytes,
      sendingMs,
      arrivedAt: this.#arrivedAt,
    });
  }

  /** The peer has reported, without a question, how many bytes have arrived. */
  progressed(receivedBytes: number, now: number, peerClock?: number): void {
    const bytes = Math.min(receivedBytes - this.#bytesTaken, this.bytesBeforeAnswer);
    if (bytes <= 0) return;
    this.pace.acknowledged(now, peerClock, bytes, this.bytes);
    this.#bytesTaken += bytes;
  }

  /** A question was answered, at `peerClock` on the peer's clock. Returns the buffers whose frames have all arrived. */
  answered(now: number, peerClock?: number): readonly Buffer[] {
    const peerNow = peerClock ?? now;
    const question = this.#questions.shift();
    if (question === undefined) return [];
    const sample = {
      roundTripMs: now - question.at,
      bytes: question.inFlight,
      sendingMs: question.sendingMs,
      arrivingMs: peerNow - (question.arrivedAt ?? peerNow),
    };
    this.pace.acknowledged(now, peerClock, question.bytes - this.#bytesTaken, this.bytes, sample);
    this.#arrivedAt = this.#questions.length > 0 ? peerNow : undefined;
    this.#overdraftTaken = question.overdraft;
    this.#bytesTaken = question.bytes;
    this.#framesTaken = question.frames;
    const kept = this.#filled.findIndex(({ frames }) => frames > this.#framesTaken);
    return this.#filled.splice(0, kept < 0 ? this.#filled.length : kept).map(({ memory }) => memory);
  }
}
