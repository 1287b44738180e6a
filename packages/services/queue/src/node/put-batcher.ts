import type { Put } from "../core/commands.ts";
import type { PutOptions } from "../options.ts";

/** A call that puts one message, and may share its command with other calls. */
export interface SinglePut {
  readonly message: Put;
  readonly options: PutOptions;
  readonly usesReserve: boolean;
  readonly resolve: (numbers: readonly number[] | Promise<readonly number[]>) => void;
  readonly reject: (error: unknown) => void;
}

interface Batch {
  readonly queue: string;
  readonly puts: SinglePut[];
  bytes: number;
}

/** The size of a batch, as its messages count towards a queue's limit. */
export const batchBytesMax = 32_768;
/** Puts share a command only if their timeouts differ by at most this much. */
const toleranceMs = 2;

/** Collects the consecutive puts to one queue that are made before the next microtask. One log entry then serves them all. */
export class PutBatcher {
  readonly #send: (queue: string, puts: readonly SinglePut[]) => void;
  #batch: Batch | undefined;

  /** `send` must not throw. */
  constructor(send: (queue: string, puts: readonly SinglePut[]) => void) {
    this.#send = send;
  }

  add(
    queue: string,
    message: Put,
    bytes: number,
    options: PutOptions,
    usesReserve: boolean,
  ): Promise<readonly number[]> {
    if (this.#batch && !fits(this.#batch, queue, bytes, options)) this.flush();
    if (this.#batch === undefined) void Promise.resolve().then(() => this.flush());
    this.#batch ??= { queue, puts: [], bytes: 0 };
    const batch = this.#batch;
    batch.bytes += bytes;
    return new Promise((resolve, reject) =>
      batch.puts.push({ message, options, usesReserve, resolve, reject }),
    );
  }

  /** Must be called before any other put is sent, so that puts stay in order. */
  flush(): void {
    const batch = this.#batch;
    this.#batch = undefined;
    if (batch) this.#send(batch.queue, batch.puts);
  }
}

function fits(batch: Batch, queue: string, bytes: number, { timeoutMs }: PutOptions): boolean {
  const firstMs = batch.puts[0]!.options.timeoutMs;
  const hasSameTimeout = timeoutMs === firstMs || Math.abs(timeoutMs! - firstMs!) <= toleranceMs;
  return batch.queue === queue && batch.bytes + bytes <= batchBytesMax && hasSameTimeout;
}
