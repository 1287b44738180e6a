import { endsWithin, type Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Consumer } from "@coterie/queue";
import { checkOptions } from "../options.ts";
import type { Attempts } from "./attempts.ts";

/** How long running jobs may continue before their signals are aborted, if `close` has no limit. */
const graceMs = 5_000;

/** The result of `work`: a consumer that tells long jobs to stop when it is disposed of. */
export class TaskWorker implements Consumer {
  readonly closed: Promise<void>;
  readonly #host: Host;
  /** The consumer of the jobs, and perhaps that of their failures. */
  readonly #consumers: readonly Consumer[];
  readonly #attempts: Attempts;
  readonly #onClosed: () => Promise<void>;

  constructor(host: Host, consumers: readonly Consumer[], attempts: Attempts, onClosed: () => Promise<void>) {
    this.closed = Promise.all(consumers.map(({ closed }) => closed)).then(
      () => {},
      (error) => {
        // A consumer has ended by itself. The others and the threads must not stay.
        void this.close({ timeoutMs: Number.POSITIVE_INFINITY });
        throw error;
      },
    );
    this.#host = host;
    this.#consumers = consumers;
    this.#attempts = attempts;
    this.#onClosed = onClosed;
  }

  get running(): number {
    return this.#consumers.reduce((sum, { running }) => sum + running, 0);
  }

  // Callers may pass this function on without the worker.
  readonly close = async (wait: Wait = {}): Promise<void> => {
    checkOptions("close", wait, "{ timeoutMs: 8_000 }");
    const ended = Promise.all(this.#consumers.map((consumer) => consumer.close(wait)));
    if (wait.timeoutMs === undefined && wait.signal === undefined) await this.#abortLongTasks(ended);
    await ended;
    await this.#onClosed();
  };

  async #abortLongTasks(ended: Promise<unknown>): Promise<void> {
    const endsInTime = (): Promise<boolean> => endsWithin(this.#host.clock, ended, { timeoutMs: graceMs });
    if (await endsInTime()) return;
    this.#attempts.abortSignals();
    if ((await endsInTime()) || !this.#attempts.areRunning) return;
    this.#host.warn(
      `A worker is stopping, and still waits for jobs of ${this.#attempts.name}. To limit the wait, let the handler watch its signal, or call close({ timeoutMs }).`,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
