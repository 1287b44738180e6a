/** The steps of an encoding. Each gives some pieces. */
export type Steps = Iterator<Uint8Array[], Uint8Array[]>;

/**
 * A snapshot that is encoded while it is read, so that it neither blocks the event loop nor has to fit into memory. Before the
 * state may change, `step` must encode the rest.
 */
export class LazySnapshot implements Iterable<Uint8Array> {
  #steps: Steps | undefined;
  readonly #pieces: Uint8Array[] = [];
  #failure: { readonly error: unknown } | undefined;

  /** Takes the first step, which is the only one for a small state. Throws its error. */
  constructor(steps: Steps) {
    this.#steps = steps;
    this.step();
    if (this.#failure) throw this.#failure.error;
  }

  /** Whether the snapshot no longer looks at the state. */
  get isDetached(): boolean {
    return this.#steps === undefined;
  }

  /** An error is kept for the reader, because it must not fail the command that takes the step. */
  step(): void {
    try {
      const next = this.#steps?.next();
      if (next?.done) this.#steps = undefined;
      for (const piece of next?.value ?? []) this.#pieces.push(piece);
    } catch (error) {
      this.#failure = { error };
      this.#steps = undefined;
    }
  }

  /** Lets the reader fail, unless the state is encoded already. */
  abandon(error: Error): void {
    if (this.isDetached) return;
    this.#failure = { error };
    this.#steps = undefined;
  }

  *[Symbol.iterator](): Generator<Uint8Array, void> {
    try {
      for (;;) {
        if (this.#failure) throw this.#failure.error;
        if (this.#pieces.length > 0) yield this.#pieces.shift()!;
        else if (this.isDetached) return;
        else this.step();
      }
    } finally {
      this.#steps = undefined;
      this.#pieces.length = 0;
    }
  }
}
