import { Listeners, runThenNotify } from "./listeners.ts";

/** One step of a change. At `index`, `removed` elements were removed, and then `inserted` was inserted. Apply steps in turn. */
export interface Step<Inserted> {
  readonly index: number;
  readonly removed: number;
  readonly inserted: Inserted;
}

/** The changes of one transaction or applied update. All listeners receive the same frozen object. */
export interface ChangeEvent<Inserted> {
  readonly origin: "local" | "remote";
  readonly steps: readonly Step<Inserted>[];
}

export type ChangeListener<Inserted> = (event: ChangeEvent<Inserted>) => void;

/** Returns the element by which an undo has replaced the given element. If it was not replaced, returns the element itself. */
export type ReplacementOf = (replica: number, seq: number) => readonly [replica: number, seq: number];

/** Reverts an edit. `insertedFrom` is the first local element that the same step has inserted, or Infinity. */
export type Revert = (replacementOf: ReplacementOf, insertedFrom: number) => void;

/** Records local edits by the ids of their elements, for undo. */
export interface Recorder<Inserted> {
  inserted(replica: number, seq: number, size: number, values?: unknown[]): void;
  removing(replica: number, seq: number, size: number, removed: Inserted): void;
  /** Records any other edit. `revert` reverts the edit. */
  addInverse(revert: Revert): void;
  /** Called at the end of each transaction. */
  commit(): void;
}

/** What events contain: a string or an array of values. */
export interface Joinable {
  readonly length: number;
  slice(from: number, to: number): unknown;
}

const NONE: readonly never[] = Object.freeze([]);

/** Collects steps and joins adjacent ones. */
export class Steps<Inserted extends Joinable> {
  readonly #nothing: Inserted;
  readonly #join: (first: Inserted, second: Inserted) => Inserted;
  #steps: Step<Inserted>[] = [];

  constructor(nothing: Inserted, join: (first: Inserted, second: Inserted) => Inserted) {
    this.#nothing = nothing;
    this.#join = join;
  }

  inserted(index: number, inserted: Inserted): void {
    const last = this.#steps[this.#steps.length - 1];
    if (last !== undefined && index === last.index + last.inserted.length)
      this.#replaceLast({ ...last, inserted: this.#join(last.inserted, inserted) });
    else this.#steps.push({ index, removed: 0, inserted });
  }

  removed(index: number, count: number): void {
    const last = this.#steps[this.#steps.length - 1];
    if (last !== undefined && last.inserted.length === 0 && index === last.index)
      this.#replaceLast({ ...last, removed: last.removed + count });
    else this.#steps.push({ index, removed: count, inserted: this.#nothing });
  }

  /** Returns the steps so far and clears them. */
  take(): readonly Step<Inserted>[] {
    const steps = this.#steps;
    if (steps.length === 0) return NONE;
    this.#steps = [];
    return steps;
  }

  #replaceLast(step: Step<Inserted>): void {
    this.#steps[this.#steps.length - 1] = step;
  }
}

/** Collects the changes of a transaction or an applied update, and reports them as one event. */
export class Changes<Inserted extends Joinable> {
  /** Creates the event for listeners; returns undefined to report nothing. By default, listeners get the steps. */
  complete: ((event: ChangeEvent<Inserted>) => ChangeEvent<Inserted> | undefined) | undefined;
  readonly recorders: Set<Recorder<Inserted>> = new Set();
  readonly steps: Steps<Inserted>;
  readonly #interestChanged: () => void;
  readonly #listeners = new Listeners<ChangeEvent<Inserted>>();
  #depth = 0;
  #remote = false;

  /** `interestChanged` is called when listeners or recorders are added or removed. Without them, nothing is observed. */
  constructor(steps: Steps<Inserted>, interestChanged: () => void) {
    this.steps = steps;
    this.#interestChanged = interestChanged;
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** Whether a transaction or an update is being collected. */
  get isOpen(): boolean {
    return this.#depth > 0;
  }

  get isFollowed(): boolean {
    return this.#listeners.size > 0 || this.recorders.size > 0;
  }

  /** Whether there are recorders and the current edit is local. */
  get isRecording(): boolean {
    return this.recorders.size > 0 && !this.#remote;
  }

  listen(listener: ChangeListener<Inserted>): () => void {
    const stop = this.#listeners.add(listener);
    this.#interestChanged();
    return () => {
      stop();
      this.#interestChanged();
    };
  }

  /** Reports all local edits to a recorder; returns a function that removes it. */
  record(recorder: Recorder<Inserted>): () => void {
    this.recorders.add(recorder);
    this.#interestChanged();
    return () => {
      this.recorders.delete(recorder);
      this.#interestChanged();
    };
  }

  /** Reports all changes made by `run` as one event. */
  hold<T>(origin: ChangeEvent<Inserted>["origin"], run: () => T): T {
    const before = this.begin(origin);
    return runThenNotify(run, () => this.end(origin, before));
  }

  /** Collects all changes until `end` is called. Pass the returned value to `end`. */
  begin(origin: ChangeEvent<Inserted>["origin"]): boolean {
    const before = this.#remote;
    this.#depth++;
    this.#remote = origin === "remote";
    return before;
  }

  end(origin: ChangeEvent<Inserted>["origin"], before: boolean = this.#remote): void {
    this.#depth--;
    this.#remote = this.#depth > 0 && before;
    this.flush(origin);
  }

  flush(origin: ChangeEvent<Inserted>["origin"]): void {
    if (this.#depth > 0) return;
    if (this.recorders.size > 0) for (const recorder of this.recorders) recorder.commit();
    const steps = this.steps.take();
    if (this.complete === undefined && (steps.length === 0 || !this.hasListeners)) return;
    const event = { origin, steps: frozenSteps(steps) };
    const completed = this.complete === undefined ? event : this.complete(event);
    if (completed === undefined) return;
    this.#listeners.enqueue(Object.freeze(completed));
    this.#listeners.notify();
  }
}

export function frozenSteps<Inserted>(steps: readonly Step<Inserted>[]): readonly Step<Inserted>[] {
  if (steps === NONE) return steps;
  for (const step of steps) {
    Object.freeze(step.inserted);
    Object.freeze(step);
  }
  return Object.freeze(steps);
}
