import { setMaxListeners } from "node:events";
import type { Cancel, Clock } from "@coterie/ports";
import { drainMs, kinds } from "../frames.ts";
import type { Parcel, Wire } from "../wire.ts";
import type { RunningCall } from "./call.ts";

/** A client without recent changes has this long for its receipt, because it may be frozen or gone. */
const idleReceiptMs = 250;

/** Ends a connection once the client's changes have their answers. The client can repeat its other calls on any node. */
export class Drain {
  readonly #clock: Clock;
  readonly #wire: Wire<Parcel>;
  readonly #close: (reason: Error) => void;
  readonly #beginning: AbortController = new AbortController();
  readonly begun: AbortSignal = this.#beginning.signal;
  readonly #changes: Set<RunningCall> = new Set();
  readonly #timers: Cancel[] = [];
  #changedAt: number = Number.NEGATIVE_INFINITY;
  #needsReceipt = true;

  constructor(clock: Clock, wire: Wire<Parcel>, close: (reason: Error) => void) {
    this.#clock = clock;
    this.#wire = wire;
    this.#close = close;
    setMaxListeners(0, this.begun);
  }

  /** A poll looks like a change until it has begun. */
  add(call: RunningCall): void {
    if (call.kind === kinds.call) this.#changes.add(call);
  }

  ignore(call: RunningCall): void {
    this.#changes.delete(call);
  }

  ended(call: RunningCall): void {
    if (this.#changes.delete(call)) this.#changedAt = call.since;
  }

  /** A second call can only shorten the time. */
  begin(reason: Error, timeoutMs: number): void {
    const now = this.#clock.now();
    this.#timers.push(this.#clock.wake(now + timeoutMs, () => this.#close(reason)));
    if (this.begun.aborted) return;
    this.#beginning.abort(reason);
    const giveUpIfIdle = (): void => {
      this.#needsReceipt = this.#changes.size > 0 || this.#changedAt > now - drainMs;
      this.check();
    };
    this.#timers.push(this.#clock.wake(now + idleReceiptMs, giveUpIfIdle));
    // The client keeps its new calls, so the receipt follows the last one that it has sent.
    this.#wire.tell({ kind: kinds.hold, number: 1 });
    this.#wire.probe(now);
  }

  /** Call it after messages were read or sent. */
  check(): void {
    if (!this.begun.aborted || this.#changes.size > 0 || this.#wire.queuedBytes > 0) return;
    if (!(this.#needsReceipt && this.#wire.awaitsReceipt)) this.#close(this.begun.reason);
  }

  stop(): void {
    for (const cancel of this.#timers) cancel();
  }
}
