/** A handle that a program without `using` can close. */
export interface Closable {
  /** Disposes of the handle, as `using` does. A second call has no further effect. */
  close(): Promise<void>;
}

/**
 * Gives a handle `close`. It looks the disposal up at each call, because a wrapper may replace that.
 * @internal
 */
export function closable<Handle extends AsyncDisposable | Disposable>(handle: Handle): Handle & Closable {
  async function close(): Promise<void> {
    if (Symbol.asyncDispose in handle) await handle[Symbol.asyncDispose]();
    else handle[Symbol.dispose]();
  }
  return Object.defineProperty(handle, "close", {
    value: close,
    writable: true,
    configurable: true,
  }) as Handle & Closable;
}
