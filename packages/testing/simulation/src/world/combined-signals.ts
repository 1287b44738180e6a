import type { Globals } from "../time/ambient.ts";

/**
 * The signals that the code in a world has made with `AbortSignal.any`. Node.js keeps such a signal for as long as it has a listener.
 * A crashed process never removes its listeners, so they would keep the whole world in memory.
 */
export class CombinedSignals implements Globals {
  readonly #others: Globals;
  #signals: WeakRef<AbortSignal>[] = [];
  #pruneAt = 1_024;
  #original: typeof AbortSignal.any = AbortSignal.any;

  constructor(others: Globals) {
    this.#others = others;
  }

  replace(): void {
    this.#others.replace();
    this.#original = AbortSignal.any;
    AbortSignal.any = (sources) => this.#remember(this.#original.call(AbortSignal, sources));
  }

  restore(): void {
    AbortSignal.any = this.#original;
    this.#others.restore();
  }

  #remember(signal: AbortSignal): AbortSignal {
    if (this.#signals.push(new WeakRef(signal)) >= this.#pruneAt) {
      this.#signals = this.#signals.filter((one) => one.deref()?.aborted === false);
      this.#pruneAt = 1_024 + 2 * this.#signals.length;
    }
    return signal;
  }

  removeListeners(): void {
    const events = globalThis.process?.getBuiltinModule?.("node:events");
    for (const signal of this.#signals.splice(0).flatMap((one) => one.deref() ?? []))
      for (const listener of events?.getEventListeners(signal, "abort") ?? [])
        signal.removeEventListener("abort", listener as () => void);
  }
}
