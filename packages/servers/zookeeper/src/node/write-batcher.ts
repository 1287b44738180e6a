import { sleep } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { Batcher, type BatchSize, takeFitting } from "@coterie/service-kit/internal";
import type { ClientWrite, Command, Result } from "../core/commands.ts";

interface PendingWrite extends BatchSize {
  readonly write: ClientWrite;
  readonly timeoutMs: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
}

/** Limits of one log entry. The writes of a single client may exceed them. */
export const batchBytesMax = 524_288;
const entrySize: BatchSize = { count: 1_000, bytes: batchBytesMax };
/** An upper bound for the size of a write without its operations. */
const overheadBytes = 200;

/**
 * Returns a function that proposes a client's writes. Writes that arrive in the same turn of the event loop share a log entry.
 * Entries need not wait for each other to keep a client's writes in order, because each client has only one pending write.
 */
export function batchWrites(
  clock: Clock,
  propose: (command: Command, timeoutMs: number) => Promise<Result>,
): (write: ClientWrite, timeoutMs: number) => Promise<Result> {
  const send = async (batch: readonly PendingWrite[]): Promise<void> => {
    const timeoutMs = Math.max(...batch.map((one) => one.timeoutMs));
    try {
      const writings = batch.map(({ write }) => write);
      const { results = [] } = await propose({ type: "writes", writings }, timeoutMs);
      for (const [i, { resolve }] of batch.entries()) resolve(results[i]!);
    } catch (error) {
      for (const { reject } of batch) reject(error);
    }
  };
  const batcher = new Batcher<PendingWrite>({
    send: async (batch) => void send(batch),
    take: (waiting) => takeFitting(waiting, entrySize),
    collected: () => sleep(clock, 0),
  });
  return (write, timeoutMs) =>
    new Promise((resolve, reject) => {
      const { operations } = write;
      const bytes = operations.reduce((sum, [, record]) => sum + record.length, overheadBytes);
      batcher.add({ write, timeoutMs, count: operations.length, bytes, resolve, reject });
    });
}
