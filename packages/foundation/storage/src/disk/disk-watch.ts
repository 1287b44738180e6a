import { emitWarning } from "@coterie/options";
import { waitsForThread } from "./threads/scheduler.ts";

/** How often a disk with pending calls is looked at. */
const tickMs = 250;
/** If a call takes longer, each disk warns once, because slow syncs delay leases, elections and every write. */
const slowMs = 1_000;
/** If a call takes longer, the disk counts as stalled. */
const stalledMs = 3_000;

/** Called when a call of a disk has hung for three seconds. Returns a function that is called once no call hangs. */
export type OnStall = (text: string) => () => void;

interface Call {
  readonly what: string;
  readonly tick: number;
}

/**
 * Notices calls of a disk that take long, while they are still pending. Time is counted in ticks of a timer, so the disk is not
 * blamed for the time in which the process was stopped or its event loop was blocked.
 */
export class DiskWatch {
  readonly #root: string;
  readonly #onStall: OnStall | undefined;
  /** Oldest first. */
  readonly #pending: Set<Call> = new Set();
  #ticks = 0;
  #timer: NodeJS.Timeout | undefined;
  #hasWarned = false;
  #endStall: (() => void) | undefined;

  constructor(root: string, onStall: OnStall | undefined) {
    this.#root = root;
    this.#onStall = onStall;
  }

  /** Returns a function to call when the disk's call has ended. */
  begin(what: string): () => void {
    const call = { what, tick: this.#ticks };
    this.#pending.add(call);
    this.#timer ??= setInterval(() => this.#tick(), tickMs).unref();
    return () => void this.#pending.delete(call);
  }

  #tick(): void {
    if (waitsForThread(this.#root)) return;
    const [oldest] = this.#pending;
    // The first tick may follow the call at once.
    const ms = oldest === undefined ? 0 : (this.#ticks - oldest.tick) * tickMs;
    this.#ticks++;
    if (ms < slowMs) {
      this.#endStall?.();
      this.#endStall = undefined;
    }
    if (oldest === undefined) {
      clearInterval(this.#timer);
      this.#timer = undefined;
      return;
    }
    const text = `the ${oldest.what} on the disk under ${this.#root} has taken ${ms} ms so far, and every durable write waits for the disk. Check what else writes to that disk, or use a faster one`;
    if (ms >= stalledMs) this.#endStall ??= this.#onStall?.(text);
    if (ms < slowMs || this.#hasWarned) return;
    this.#hasWarned = true;
    emitWarning(text, "CoterieSlowDiskWarning");
  }
}
