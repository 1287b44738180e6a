/** A steady advantage must last for this many rounds. */
const streakMin = 10;
/** An advantage that comes and goes, as with lost messages, must show this often, and more often for each disadvantage. */
const winsMin = 14;
const winsPerLoss = 8;
/** One short disturbance spans several rounds, of which only the first ones count. */
const countedOfStreak = 2;
/** Counts fade within about 120 rounds. */
const fading = 1 - 1 / 120;
const recentRounds = 15;

/** Tells a lasting difference between the leader and another voter from jitter, which favors each of them equally often. */
export class Evidence {
  /** Consecutive rounds in which the voter was better (positive) or worse (negative). */
  #streak = 0;
  #wins = 0;
  #losses = 0;
  #roundsSinceLoss = 0;

  add(round: "better" | "worse" | "similar"): void {
    if (round === "similar") this.#streak = 0;
    else this.#streak = round === "better" ? Math.max(0, this.#streak) + 1 : Math.min(0, this.#streak) - 1;
    const counts = Math.abs(this.#streak) <= countedOfStreak;
    this.#wins = fading * this.#wins + Number(counts && round === "better");
    this.#losses = fading * this.#losses + Number(counts && round === "worse");
    this.#roundsSinceLoss = round === "worse" ? 0 : this.#roundsSinceLoss + 1;
  }

  /** `caution` multiplies the evidence that is needed. */
  isBetter(caution: number): boolean {
    if (this.#streak >= caution * streakMin) return true;
    return this.#streak > 0 && this.#wins >= caution * winsMin + winsPerLoss * this.#losses;
  }

  /** Whether the voter is worse again and again, although it may not be in this round. */
  get isOftenWorse(): boolean {
    return this.#roundsSinceLoss < recentRounds && this.#losses > countedOfStreak + 2 * this.#wins;
  }
}
