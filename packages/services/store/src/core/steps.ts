import type { Bytes } from "./key-range.ts";

/** Work that yields wherever the event loop may turn. The result never depends on where it yields. */
export type Steps<Result = void> = Generator<void, Result, void>;

/** Does all steps at once. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Resolves after the event loop has turned. */
export type Pause = () => Promise<void>;

export async function finishWithPauses<Result>(steps: Steps<Result>, pause: Pause): Promise<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    await pause();
  }
}

/** Reading or writing this many bytes takes about as long as handling one more key. */
const bytesPerKey = 4_096;

/** The work of handling an entry. A small entry counts as 1. */
export function workOf({ key, value }: { readonly key: Bytes; readonly value: Bytes }): number {
  return workOfSize(key.length + value.length);
}

export function workOfSize(bytes: number): number {
  return 1 + Math.floor(bytes / bytesPerKey);
}

/** Counts the work of the current step. */
export class StepCounter {
  readonly #workMax: number;
  #work = 0;

  constructor(workMax: number = 128) {
    this.#workMax = workMax;
  }

  /** Adds work. Returns true if the caller must yield. */
  ends(work: number): boolean {
    this.#work += work;
    if (this.#work < this.#workMax) return false;
    this.reset();
    return true;
  }

  reset(): void {
    this.#work = 0;
  }
}
