import type { Frame } from "../gen/mpi.ts";

type Kind = NonNullable<Frame["kind"]>;

/** Whether a slow link may still carry the frames that were sent at this time, or their confirmation. */
type MayArrive = (sentAt: number, limitMs: number, now: number) => boolean;

interface Queued {
  readonly number: number;
  /** Undefined after it was sent over a reliable transport. */
  kind: Kind | undefined;
  readonly bytes: number;
}

/** Limit of unconfirmed bytes: half of what the transport buffers for a peer. */
const windowBytes = 4 << 20;
/** A confirmation is delayed by up to this time or number of bytes, so that it can be sent with another frame. */
const confirmAfterMs = 5;
const confirmAfterBytes = 1 << 19;
const resendAfterMs = 200;
const none: readonly Frame[] = [];

/**
 * Delivers frames to and from one peer in order and exactly once, over a transport that may lose, duplicate and reorder them.
 * Over a reliable transport, frames are sent at once and never repeated.
 */
export class PeerLink {
  readonly #isReliable: boolean;
  /** Unconfirmed frames. The frames before index `#next` have been sent. */
  #queue: Queued[] = [];
  /** Frames that are sent only once and may be lost. */
  #loose: Kind[] = [];
  #next = 0;
  #isClosed = false;
  #inFlight = 0;
  #numbered = 0;
  #arrived = 0;
  #unconfirmedBytes = 0;
  #mustConfirm = false;
  #confirmAt = Number.POSITIVE_INFINITY;
  #resendAt = Number.POSITIVE_INFINITY;
  /** When frames were last confirmed or repeated, or the first ones were sent. */
  #progressAt = 0;
  readonly #mayArrive: MayArrive;

  constructor(isReliable: boolean, mayArrive: MayArrive = () => false) {
    this.#mayArrive = mayArrive;
    this.#isReliable = isReliable;
  }

  get deadline(): number {
    return Math.min(this.#confirmAt, this.#resendAt);
  }

  /** Whether there are frames that are not confirmed yet. */
  get isBusy(): boolean {
    return this.#queue.length > 0;
  }

  push(kind: Kind, bytes: number): void {
    if (this.#isClosed) return;
    this.#queue.push({ number: ++this.#numbered, kind, bytes: bytes + 64 });
  }

  /** Called when the other process has ended. Later frames are discarded, because they would be repeated forever. */
  close(): void {
    this.#isClosed = true;
    this.#queue = [];
    this.#next = 0;
    this.#inFlight = 0;
    this.#resendAt = Number.POSITIVE_INFINITY;
  }

  /** Sends a frame once. It may be lost. */
  sendOnce(kind: Kind): void {
    this.#loose.push(kind);
  }

  /** Returns the content of a received frame; undefined if it is out of order or only a confirmation. */
  arrive({ number, arrived, kind }: Frame, bytes: number, now: number): Kind | undefined {
    this.#onConfirmed(arrived, now);
    if (number === 0) return kind;
    if (number !== this.#arrived + 1) {
      this.#mustConfirm = true;
      return undefined;
    }
    this.#arrived = number;
    this.#unconfirmedBytes += bytes + 64;
    this.#confirmAt = Math.min(this.#confirmAt, now + confirmAfterMs);
    return kind;
  }

  #onConfirmed(number: number, now: number): void {
    const confirmed = this.#queue.findIndex((queued) => queued.number > number);
    const count = confirmed < 0 ? this.#queue.length : confirmed;
    if (count === 0) return;
    this.#progressAt = now;
    for (const { bytes } of this.#queue.splice(0, count)) this.#inFlight -= bytes;
    this.#next = Math.max(0, this.#next - count);
    this.#inFlight = Math.max(0, this.#inFlight);
    this.#resendAt = this.#next === 0 || this.#isReliable ? Number.POSITIVE_INFINITY : now + resendAfterMs;
  }

  /** Sends a confirmation with the next `drain`. */
  confirmNow(): void {
    this.#mustConfirm = true;
  }

  drain(taken: number, now: number): readonly Frame[] {
    if (this.#isIdle(now)) return none;
    if (now >= this.#resendAt) this.#goBack(now);
    if (this.#next === 0) this.#progressAt = now;
    const frames: Frame[] = this.#loose.map((kind) => ({ number: 0, arrived: this.#arrived, taken, kind }));
    this.#loose = [];
    for (; this.#next < this.#queue.length; this.#next++) {
      const queued = this.#queue[this.#next]!;
      const { number, kind, bytes } = queued;
      if (this.#isReliable) queued.kind = undefined;
      else if (this.#inFlight > 0 && this.#inFlight + bytes > windowBytes) break;
      this.#inFlight += bytes;
      frames.push({ number, arrived: this.#arrived, taken, kind });
    }
    if (this.#inFlight > 0 && !this.#isReliable)
      this.#resendAt = Math.min(this.#resendAt, now + resendAfterMs);
    if (frames.length > 0) return this.#withConfirmation(frames);
    if (this.#mustConfirm || this.#unconfirmedBytes >= confirmAfterBytes || now >= this.#confirmAt)
      return this.#withConfirmation([{ number: 0, arrived: this.#arrived, taken, kind: undefined }]);
    return frames;
  }

  /** Lets `drain` repeat the unconfirmed frames, unless they are still on their way. */
  #goBack(now: number): void {
    this.#resendAt = Number.POSITIVE_INFINITY;
    if (!this.#mayArrive(this.#progressAt, resendAfterMs, now)) this.repeatNow();
  }

  /** Repeats the unconfirmed frames with the next `drain`. */
  repeatNow(): void {
    this.#resendAt = Number.POSITIVE_INFINITY;
    this.#next = 0;
    this.#inFlight = 0;
  }

  #isIdle(now: number): boolean {
    const hasNothing = this.#loose.length === 0 && this.#next === this.#queue.length;
    return (
      hasNothing && !this.#mustConfirm && this.#unconfirmedBytes < confirmAfterBytes && now < this.deadline
    );
  }

  #withConfirmation(frames: readonly Frame[]): readonly Frame[] {
    this.#mustConfirm = false;
    this.#unconfirmedBytes = 0;
    this.#confirmAt = Number.POSITIVE_INFINITY;
    return frames;
  }
}
