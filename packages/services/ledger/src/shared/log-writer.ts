import { TimeoutError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { bundleBytes, writeBundle } from "../core/entries/bundle.ts";
import { LedgerOptionError, LedgerStoppedError } from "../errors.ts";
import type { Writer } from "../node/writer.ts";
import type { LedgerLog } from "../options.ts";
import type { LedgerMachine } from "./ledger-machine.ts";

/** A little less than the maximum size of a command in a replicated log. */
const commandBytesMax = 1_000_000;

/** Adds entries through a replicated log, so that all members get the same entries. */
export class LogWriter implements Writer {
  log!: LedgerLog;
  machine!: LedgerMachine;
  onDurable: (bytes: number) => void = () => {};
  /** Not used: a failed log stops the whole host. */
  onFailure: (error: Error) => void = () => {};
  waitForRoom: () => Promise<void> = async () => {};
  pendingBytes = 0;

  /** Applied entries are stored on a majority of disks, so they survive any crash. */
  get durable(): number {
    return this.machine.merkleLog.size;
  }

  async append(entries: readonly Uint8Array[], wait: Wait = {}): Promise<number> {
    const bytes = bundleBytes(entries);
    if (bytes > commandBytesMax)
      throw new LedgerOptionError(
        `Entries that are added to a shared ledger in one call can have at most ${commandBytesMax} bytes together, not ${bytes}. Use several calls.`,
      );
    this.pendingBytes += bytes;
    try {
      return await this.log.propose(writeBundle(entries), { signal: wait.signal, timeoutMs: wait.timeoutMs });
    } catch (error) {
      // The log advises ids and sessions, which a ledger lacks.
      if (error instanceof TimeoutError && error.mayCommit)
        error.message = error.message.replace(
          /To avoid applying it twice.*/,
          "A retry may append the entries twice, so first look for them in the ledger.",
        );
      throw error;
    } finally {
      this.pendingBytes -= bytes;
    }
  }

  async catchUp(): Promise<void> {
    // A log may apply and publish entries while it opens.
    if (this.log === undefined) throw new LedgerStoppedError("The replicated log is not open yet.");
    await this.log.barrier();
  }

  prepareTrim(): () => Promise<void> {
    return async () => {};
  }

  async settled(): Promise<void> {}

  async close(): Promise<void> {
    await this.log[Symbol.asyncDispose]();
  }
}
