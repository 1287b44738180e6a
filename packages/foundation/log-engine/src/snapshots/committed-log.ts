import { decodeCommand } from "@coterie/state-machine";
import type { Log } from "../core/log.ts";
import { type Entry, EntryKind } from "../gen/log.ts";
import type { Opened } from "../node/open.ts";

interface Progress {
  readonly commitIndex: number;
  readonly log: Pick<Log, "base" | "term" | "entry" | "residentFrom">;
}

/** Roughly the memory that an entry takes. */
const weightOf = ({ data }: Entry): number => data.length + 200;

/** A member's committed entries, for a reader that copies them elsewhere, such as a backup. */
export class CommittedLog {
  readonly #opened: Opened<unknown, never, unknown, never, unknown>;
  readonly #progress: () => Progress;
  /** The latest entries that the reader needs. On a busy node, reads from the disk wait for many turns of the event loop. */
  readonly #cached: Entry[] = [];
  #cachedBytes = 0;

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

  /** Like `term`, for the entry's log time. */
  time(index: number): number | undefined {
    return this.term(index) === undefined ? undefined : (this.#progress().log as Log).position(index).time;
  }

  /**
   * Keeps the entries after `index` when a snapshot covers them, but no more than the latest `bytesMax` bytes of them. Up to
   * `cacheBytesMax` of them also stay in memory. `onGrown` gets their size whenever entries were applied.
   */
  keepAfter(index: number, bytesMax: number, cacheBytesMax = 0, onGrown?: (bytes: number) => void): void {
    const onApplied = (): void => {
      if (cacheBytesMax > 0) this.#cache(index, cacheBytesMax);
      onGrown?.(this.#bytesAfter(index));
    };
    this.#opened.durable.snapshots.needed = { index, bytesMax, onApplied };
    this.#drop(cacheBytesMax > 0 ? index + 1 - (this.#cached[0]?.index ?? 0) : this.#cached.length);
  }

  #bytesAfter(index: number): number {
    const log = this.#progress().log as Log;
    return index < log.lastIndex ? log.bytesBetween(Math.max(index, log.base.index), log.lastIndex) : 0;
  }

  #cache(after: number, bytesMax: number): void {
    const { commitIndex, log } = this.#progress();
    const next = (this.#cached.at(-1)?.index ?? after) + 1;
    if (next < log.residentFrom) this.#drop(this.#cached.length);
    for (let index = Math.max(next, log.residentFrom); index <= commitIndex; index++) {
      this.#cached.push(log.entry(index)!);
      this.#cachedBytes += weightOf(this.#cached.at(-1)!);
    }
    while (this.#cachedBytes > bytesMax) this.#drop(Math.ceil(this.#cached.length / 4));
  }

  #drop(count: number): void {
    for (const entry of this.#cached.splice(0, count)) this.#cachedBytes -= weightOf(entry);
  }

  /**
   * Reads the entries from `from` to `to`, up to about `bytesMax`. Returns fewer entries if the others are not yet committed and
   * durable on this member, or are no longer in the log. Throws the journal's errors.
   */
  async read(from: number, to: number, bytesMax: number): Promise<readonly Entry[]> {
    this.#opened.durable.snapshots.needed?.onApplied();
    const first = this.#cached[0]?.index ?? Number.POSITIVE_INFINITY;
    if (from >= first) {
      const entries: Entry[] = [];
      for (
        let at = from - first, bytes = 0;
        at <= to - first && at < this.#cached.length && bytes < bytesMax;
        at++
      ) {
        entries.push(this.#cached[at]!);
        bytes += weightOf(this.#cached[at]!);
      }
      return entries;
    }
    const last = Math.min(to, first - 1, this.#progress().commitIndex);
    const entries = await this.#opened.durable.journal.read(from, last, bytesMax);
    // The journal may still have an entry that a new leader has replaced.
    const end = entries.findIndex(({ index, term }) => term !== this.term(index));
    return end < 0 ? entries : entries.slice(0, end);
  }

  /**
   * The commands on this member's disk after `index`, even if it does not know them to be committed. Throws the journal's errors.
   * @internal
   */
  async *storedAfter(index: number): AsyncGenerator<unknown> {
    const { lastIndex } = this.#progress().log as Log;
    for (let next = index + 1; next <= lastIndex;) {
      const entries = await this.#opened.durable.journal.read(next, lastIndex, 2 ** 20);
      if (entries.length === 0) return;
      yield* entries.map((entry) => this.commandOf(entry)).filter((command) => command !== undefined);
      next += entries.length;
    }
  }

  /** The command for the state machine in an entry. Undefined if the entry has none. */
  commandOf({ kind, data }: Entry): unknown {
    const logged = kind === EntryKind.COMMAND ? decodeCommand(data) : undefined;
    const { commands } = this.#opened.options.stateMachine;
    return logged && "command" in logged ? commands.decode(logged.command) : undefined;
  }
}
