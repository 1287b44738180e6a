import { decodeCommand } from "@coterie/state-machine";
import type { Log } from "../core/log.ts";
import { type Entry, EntryKind } from "../gen/log.ts";
import type { Opened } from "../node/open.ts";

interface Progress {
  readonly commitIndex: number;
  readonly log: Pick<Log, "base" | "term">;
}

/** A member's committed entries, for a reader that copies them elsewhere, such as a backup. */
export class CommittedLog {
  readonly #opened: Opened<unknown, never, unknown, never, unknown>;
  readonly #progress: () => Progress;

  constructor(opened: Opened<never, never, unknown, never, unknown>, progress: () => Progress) {
    this.#opened = opened as Opened<unknown, never, unknown, never, unknown>;
    this.#progress = progress;
  }

  /** The entries up to this index are no longer in the log. */
  get baseIndex(): number {
    return this.#progress().log.base.index;
  }

  /** The term of the entry at `index`. Undefined if the log does not reach there. */
  term(index: number): number | undefined {
    return this.#progress().log.term(index);
  }

  /** Keeps the entries after `index` when a snapshot covers them, but no more than the latest `bytesMax` bytes of them. */
  keepAfter(index: number, bytesMax: number): void {
    this.#opened.durable.snapshots.needed = { index, bytesMax };
  }

  /**
   * Reads the entries from `from` to `to`, up to about `bytesMax`. Returns fewer entries if the others are not yet committed and
   * durable on this member, or are no longer in the log. Throws the journal's errors.
   */
  async read(from: number, to: number, bytesMax: number): Promise<readonly Entry[]> {
    const last = Math.min(to, this.#progress().commitIndex);
    const entries = await this.#opened.durable.journal.read(from, last, bytesMax);
    // The journal may still have an entry that a new leader has replaced.
    const end = entries.findIndex(({ index, term }) => term !== this.term(index));
    return end < 0 ? entries : entries.slice(0, end);
  }

  /** The command for the state machine in an entry. Undefined if the entry has none. */
  commandOf({ kind, data }: Entry): unknown {
    const logged = kind === EntryKind.COMMAND ? decodeCommand(data) : undefined;
    const { commands } = this.#opened.options.stateMachine;
    return logged && "command" in logged ? commands.decode(logged.command) : undefined;
  }
}
