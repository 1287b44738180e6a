import type { ApplyReport, SyncSource } from "@coterie/crdt";
import type { SharedDocument } from "../documents/shared-document.ts";

/** Anti-entropy does not say whether an update is a catch-up. A shorter one does no harm if it is pushed back. */
const CATCH_UP_BYTES = 1_024;

/**
 * A source that treats changes by this server's clients as its own, so that other servers get them at once. A push should not
 * span a catch-up: that may come without deltas, and `since` then returns all lattices.
 */
export class PushSource implements SyncSource {
  readonly #shared: SharedDocument;
  readonly #pushSoon: () => void;
  /** The version before the unpushed changes. */
  #base: Uint8Array;
  /** The update with all changes since `base`; null if there were several. */
  #unpushed: Uint8Array | null | undefined;
  /** The changes from before a catch-up, which get a push of their own. */
  #earlier: Uint8Array | undefined;

  constructor(shared: SharedDocument, pushSoon: () => void) {
    this.#shared = shared;
    this.#pushSoon = pushSoon;
    this.#base = this.version();
  }

  get hasUnpushed(): boolean {
    return this.#unpushed !== undefined;
  }

  get pendingBytes(): number {
    return this.#shared.source.pendingBytes;
  }

  changed(update: Uint8Array): void {
    this.#unpushed = this.hasUnpushed ? null : update;
    this.#pushSoon();
  }

  take(): Uint8Array | undefined {
    const update = this.#earlier ?? this.#takeUnpushed();
    this.#earlier = undefined;
    if (this.hasUnpushed) this.#pushSoon();
    return update;
  }

  /** Applies an update that need not be pushed. */
  receive(update: Uint8Array, mayBeCatchUp: boolean): ApplyReport {
    if (mayBeCatchUp && this.hasUnpushed) this.#earlier ??= this.#takeUnpushed();
    const report = this.#shared.applyFromServer(update);
    if (report.applied > 0 && !this.hasUnpushed) this.#base = this.version();
    return report;
  }

  apply(update: Uint8Array): number {
    return this.receive(update, update.length >= CATCH_UP_BYTES).applied;
  }

  version(): Uint8Array {
    return this.#shared.source.version();
  }

  since(version: Uint8Array): Uint8Array | undefined {
    return this.#shared.source.since(version);
  }

  lacks(version: Uint8Array): boolean {
    return this.#shared.source.lacks(version);
  }

  #takeUnpushed(): Uint8Array | undefined {
    const update = this.#unpushed ?? this.since(this.#base);
    this.#unpushed = undefined;
    this.#base = this.version();
    return update;
  }
}
