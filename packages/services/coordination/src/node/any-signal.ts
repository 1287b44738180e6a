import { withoutContext } from "@coterie/node-kit";
/**
 * A signal that aborts as soon as one of the given signals aborts, until it is disposed of. `AbortSignal.any` would keep its
 * signal and the listeners as long as the caller's signal exists, possibly until the process ends.
 */
export function anySignal(
  ...signals: readonly (AbortSignal | undefined)[]
): Disposable & { readonly signal: AbortSignal } {
  const own = new AbortController();
  const ignore: (() => void)[] = [];
  for (const signal of signals) {
    if (signal === undefined) continue;
    const abort = (): void => withoutContext(() => own.abort(signal.reason));
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort, { once: true });
    ignore.push(() => signal.removeEventListener("abort", abort));
  }
  return {
    signal: own.signal,
    [Symbol.dispose]: () => {
      for (const one of ignore) one();
    },
  };
}
