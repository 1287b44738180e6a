import type { Wait } from "@coterie/ports";

/** A worker, or the consumer of a queue. */
export interface RunningConsumer extends AsyncDisposable {
  readonly running: number;
  readonly closed: Promise<void>;
  close(wait?: Wait): Promise<void>;
}

export interface RunningSchedule extends Disposable {
  readonly stored?: Promise<void>;
}

/** Services announce each handler that they start, so that a hot reload can suspend it. The application gets the result. */
export interface Reloader {
  /** `first` has started, and `start` begins another one like it. */
  consumer(
    title: string,
    first: RunningConsumer,
    start: () => RunningConsumer | Promise<RunningConsumer>,
  ): RunningConsumer;
  schedule(task: string, id: string | undefined, start: () => RunningSchedule): RunningSchedule;
  /** The returned `get` waits while the loop is suspended. */
  loop<Message>(
    title: string,
    get: (wait: Wait) => Promise<Message>,
  ): Disposable & { get(): Promise<Message> };
  lead<Holding extends { readonly signal: AbortSignal }>(
    name: string,
    work: (holding: Holding) => unknown,
    lead: (work: (holding: Holding) => unknown) => Promise<unknown>,
    signal: AbortSignal | undefined,
  ): Promise<unknown>;
}
