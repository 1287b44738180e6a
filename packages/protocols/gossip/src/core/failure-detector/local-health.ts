/**
 * Lifeguard's local health multiplier (§IV-A): the factor by which a member slows down its probes and extends its timeouts
 * after failures that may be its own fault.
 */
export class LocalHealth {
  readonly #max: number;
  #score = 0;

  /** `max` is the largest multiplier; 1 disables it. */
  constructor(max: number) {
    this.#max = max;
  }

  /** 1 if the member is healthy. */
  get multiplier(): number {
    return this.#score + 1;
  }

  /** Call after a failure that may be this member's own fault. */
  worsen(by = 1): void {
    this.#score = Math.min(this.#score + by, this.#max - 1);
  }

  /** Call after a success. */
  improve(): void {
    this.#score = Math.max(this.#score - 1, 0);
  }
}
