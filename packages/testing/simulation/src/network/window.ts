const bytesMin = 8_192;
const bytesMax = 4 << 20;
const queueMs = 25;

/** The bytes in flight on one connection. Their limit follows the measured rate. */
export class Window {
  roundTripMs: number | undefined;
  #limit = 2 * bytesMin;
  #sent = 0;
  #asked = 0;
  #taken = 0;
  #rate = 0;
  #rateAt = Number.NEGATIVE_INFINITY;
  #fullAt = Number.NEGATIVE_INFINITY;
  #roundTripAt = 0;
  readonly #questions: { at: number; sent: number; taken: number }[] = [];

  get bytes(): number {
    return this.#sent - this.#taken;
  }

  get open(): boolean {
    return this.bytes < this.#limit;
  }

  get pieceBytes(): number {
    return Math.ceil(Math.min(65_536, this.#limit / 4));
  }

  get questionDue(): boolean {
    return this.#sent - this.#asked >= this.#limit / 4;
  }

  bytesPerSecond(now: number): number | undefined {
    return now - this.#rateAt < 5_000 ? 1_000 * this.#rate : undefined;
  }

  sent(bytes: number, now: number, isLimited: boolean): void {
    this.#sent += bytes;
    if (isLimited && !this.open) this.#fullAt = now;
  }

  asked(now: number): void {
    this.#asked = this.#sent;
    this.#questions.push({ at: now, sent: this.#sent, taken: this.#taken });
  }

  answered(now: number): void {
    const { at, sent, taken } = this.#questions.shift()!;
    const isFull = this.#fullAt >= at;
    this.#taken = sent;
    if (
      this.roundTripMs === undefined ||
      now - at <= this.roundTripMs ||
      (!isFull && now - this.#roundTripAt > 4_000)
    ) {
      this.roundTripMs = now - at;
      this.#roundTripAt = now;
    }
    if (!isFull || sent === taken) return;
    this.#rate = (sent - taken) / (now - at);
    this.#rateAt = now;
    this.#limit = Math.min(bytesMax, Math.max(bytesMin, this.#rate * (1.5 * this.roundTripMs + queueMs)));
  }

  broken(): void {
    this.#questions.length = 0;
    this.#taken = this.#sent;
    this.#asked = this.#sent;
    this.#limit = 2 * bytesMin;
  }
}
