/** A handle that a program without `using` can close. */
export interface Closable {
  /**
   * `close(): Promise<void>` disposes of the handle, as `using` does. A second call has no further effect. A factory's result
   * always has it. It is optional so that the same variable can hold your own wrapper, which may lack it.
   */
  // biome-ignore lint/suspicious/noExplicitAny: no other type lets a program call an optional member without a check.
  close?: any;
}

/** Gives a handle `close`. It looks the disposal up at each call, because a wrapper may replace that. */
export function closable<Handle extends AsyncDisposable | Disposable>(
  handle: Handle,
): Handle & Required<Closable> {
  async function close(): Promise<void> {
    if (Symbol.asyncDispose in handle) await handle[Symbol.asyncDispose]();
    else handle[Symbol.dispose]();
  }
  return Object.defineProperty(handle, "close", {
    value: close,
    writable: true,
    configurable: true,
  }) as Handle & Required<Closable>;
}
