import type { Wait } from "@coterie/ports";

/** Adds entries to a ledger's Merkle log: through its own journal, or through a replicated log. */
export interface Writer {
  /** Number of durable entries. Only durable entries can be signed. */
  readonly durable: number;
  readonly pendingBytes: number;
  /** Called when entries have become durable, with their size in bytes. */
  onDurable: (bytes: number) => void;
  /** Called when nothing more can be written until the ledger is opened again. */
  onFailure: (error: Error) => void;
  /** Resolves when more entries can be written. Set by the publisher. */
  waitForRoom: () => Promise<void>;
  /** Adds consecutive entries. Resolves with the index of the first entry once all are durable. Copies the data. */
  append(entries: readonly Uint8Array[], wait?: Wait): Promise<number>;
  /** Only in a shared ledger. Resolves once `durable` includes all entries that any member had before the call. */
  catchUp?(): Promise<void>;
  /** Called before durable entries are published. The returned function removes them from the journal afterwards. */
  prepareTrim(): () => Promise<void>;
  /** Resolves when no write is pending. */
  settled(): Promise<void>;
  close(): Promise<void>;
}
