/** Knows for which commands of a session only the running call can take effect. For any other command, an earlier call may. */
export class Attempts {
  /** Commands with one running call, apart from which no call can take effect. */
  readonly #alone: Set<number> = new Set();
  /** No command with a higher number can take effect, except those in `#alone`. */
  #highest = 0;

  begin(sequence: number, isRetry: boolean): void {
    if (isRetry ? !this.mayHaveEffect(sequence) : !this.#alone.has(sequence)) this.#alone.add(sequence);
    // Neither call can deny an effect from now on.
    else this.end(sequence, true);
  }

  /** Whether any call so far may take effect, or has taken effect. */
  mayHaveEffect(sequence: number): boolean {
    return sequence <= this.#highest || this.#alone.has(sequence);
  }

  /** Whether another call than the running one may take effect, or has taken effect. */
  hasOthers(sequence: number): boolean {
    return !this.#alone.has(sequence);
  }

  end(sequence: number, mayCommit: boolean): void {
    this.#alone.delete(sequence);
    if (mayCommit) this.#highest = Math.max(this.#highest, sequence);
  }
}
