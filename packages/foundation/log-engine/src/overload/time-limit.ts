/** The time limit that a call began with. It travels with the call, whose `timeoutMs` is only the time that is left. */
export interface TimeLimit {
  readonly ms: number;
  /** Whether the time starts again whenever an earlier call succeeds. Such a call is never shed. */
  readonly isRenewed?: boolean;
}

/** A signal that more calls share belongs to an import or a whole process. */
const callsPerSignalMax = 16;
const reportMs = 250;

/** `AbortSignal.timeout` shows its limit only when it ends a call. The caller's next calls carry that news to the queues. */
export class SignalLimits {
  readonly #uses: WeakMap<AbortSignal, number> = new WeakMap();
  #missed = { afterMs: 0, at: 0 };

  /** Returns a new call's `signalMs`. */
  begin(signal: AbortSignal | undefined, now: number): number | undefined {
    if (signal === undefined) return undefined;
    const uses = this.#uses.get(signal) ?? 0;
    if (uses === callsPerSignalMax) return undefined;
    this.#uses.set(signal, uses + 1);
    return now - this.#missed.at < reportMs ? this.#missed.afterMs : 0;
  }

  failed(signal: AbortSignal | undefined, since: number, now: number): void {
    if (signal?.reason?.name === "TimeoutError") this.#missed = { afterMs: Math.ceil(now - since), at: now };
  }
}
