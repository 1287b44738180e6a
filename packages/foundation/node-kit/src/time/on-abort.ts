import type { Cancel } from "@coterie/ports";

/** The callbacks of one signal, which are one listener to it. */
class Callbacks extends Set<() => void> {
  readonly listener = (): void => {
    const errors: unknown[] = [];
    for (const callback of this) {
      try {
        callback();
      } catch (error) {
        errors.push(error);
      }
    }
    this.clear();
    if (errors.length > 0) throw errors[0];
  };
}

const callbacksOf: WeakMap<AbortSignal, Callbacks> = new WeakMap();

/**
 * Calls back when the signal is aborted, unless it is aborted already. Use this where many calls may share a signal:
 * `addEventListener` compares a new listener with all others, so a burst would take quadratic time.
 */
export function onAbort(signal: AbortSignal, callback: () => void): Cancel {
  if (signal.aborted) return () => {};
  const callbacks = callbacksOf.get(signal) ?? new Callbacks();
  if (callbacks.size === 0) {
    callbacksOf.set(signal, callbacks);
    signal.addEventListener("abort", callbacks.listener, { once: true });
  }
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0)
      signal.removeEventListener("abort", callbacks.listener);
  };
}
