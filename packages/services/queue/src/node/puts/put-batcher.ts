import type { BatchedPut } from "../../core/puts/put-batch.ts";
import type { PutOptions } from "../../options.ts";
import type { Ticket } from "./put-order.ts";

/** A call that puts one message, and may share its command with other calls. */
export interface SinglePut {
  readonly message: BatchedPut;
  readonly options: PutOptions;
  readonly ticket: Ticket | undefined;
  readonly resolve: (numbers: readonly number[] | Promise<readonly number[]>) => void;
  readonly reject: (error: unknown) => void;
}

/** The size of a batch, as its messages count towards a queue's limit. */
export const batchBytesMax = 65_536;
/** Puts share a command only if their timeouts differ by at most this much. */
const toleranceMs = 2;

/** Collects consecutive puts. One log entry then serves them all. */
export class PutBatcher {
  readonly #send: (puts: readonly SinglePut[]) => void;
  readonly #later: (flush: () => void) => void;
  #puts: SinglePut[] = [];
  #bytes = 0;
  #isPlanned = false;
  readonly #onAbort = (): void => this.flush();

  /** `send` must not throw. `later` decides how long a batch stays open. */
  constructor(send: (puts: readonly SinglePut[]) => void, later: (flush: () => void) => void) {
    this.#send = send;
    this.#later = later;
  }

  add(message: BatchedPut, bytes: number, options: PutOptions, ticket?: Ticket): Promise<readonly number[]> {
    const first = this.#puts[0];
    this.planFlush();
    if (first && (this.#bytes + bytes > batchBytesMax || !endTogether(first.options, options))) this.flush();
    // A caller that gives up gets its error at once.
    if (this.#puts.length === 0) options.signal?.addEventListener("abort", this.#onAbort);
    this.#bytes += bytes;
    return new Promise((resolve, reject) => this.#puts.push({ message, options, ticket, resolve, reject }));
  }

  planFlush(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#later(() => {
      this.#isPlanned = false;
      this.flush();
    });
  }

  /** Must be called before any other put is sent, so that puts stay in order. */
  flush(): void {
    const puts = this.#puts;
    if (puts.length === 0) return;
    puts[0]!.options.signal?.removeEventListener("abort", this.#onAbort);
    this.#puts = [];
    this.#bytes = 0;
    this.#send(puts);
  }
}

/** A command that is still waiting is withdrawn as a whole, so its callers must give up together. */
function endTogether(first: PutOptions, { signal, timeoutMs }: PutOptions): boolean {
  if (signal !== first.signal) return false;
  return timeoutMs === first.timeoutMs || Math.abs(timeoutMs! - first.timeoutMs!) <= toleranceMs;
}
