/** How much may be in flight on one connection. */
export interface WindowLimits {
  readonly bytes: number;
  readonly frames: number;
}

/** A question that the peer has not answered yet: how much had been sent before the question, and when it was asked. */
interface Question {
  readonly bytes: number;
  readonly frames: number;
  readonly at: number;
}

/** A buffer that can be reused once the peer has received this many frames. */
interface Filled {
  readonly frames: number;
  readonly memory: Buffer;
}

/** A question is sent whenever this share of the window has been sent, so that the answer arrives before the window is full. */
const askedShare = 0.25;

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

  constructor(limits: WindowLimits) {
    this.#limits = limits;
  }

  get bytes(): number {
    return this.#bytes - this.#bytesTaken;
  }

  get frames(): number {
    return this.#frames - this.#framesTaken;
  }

  /** Whether another frame may be sent. A frame of any length may be sent if none is in flight. */
  get open(): boolean {
    return this.frames < this.#limits.frames && this.bytes < this.#limits.bytes;
  }

  get questionDue(): boolean {
    return (
      this.#bytes - this.#bytesAsked >= this.#limits.bytes * askedShare ||
      this.#frames - this.#framesAsked >= this.#limits.frames * askedShare
    );
  }

  /** When the oldest unanswered question was asked. */
  get askedAt(): number | undefined {
    return this.#questions[0]?.at;
  }

  /** Call this after sending a frame. `filled` is a full buffer that contains only earlier frames. */
  sent(bytes: number, filled?: Buffer): void {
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
    this.#questions.push({ bytes: this.#bytes, frames: this.#frames, at: now });
  }

  /** A question was answered. Returns the buffers that can be reused, because the peer has received all their frames. */
  answered(): readonly Buffer[] {
    const question = this.#questions.shift();
    if (question === undefined) return [];
    this.#bytesTaken = question.bytes;
    this.#framesTaken = question.frames;
    const kept = this.#filled.findIndex(({ frames }) => frames > this.#framesTaken);
    return this.#filled.splice(0, kept < 0 ? this.#filled.length : kept).map(({ memory }) => memory);
  }
}
