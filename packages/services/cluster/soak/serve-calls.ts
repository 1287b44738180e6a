type Calls = Readonly<Record<string, (...args: never[]) => Promise<unknown>>>;

/** Serves the calls of the parent process, and tells it that the program has started. `close` is called on SIGTERM. */
export function serveCalls(calls: Calls, close: () => PromiseLike<void>): void {
  process.on("message", ({ number, name, args }: { number: number; name: string; args: never[] }) => {
    calls[name]!(...args).then(
      (value) => process.send!({ number, value }),
      (error: Error & { mayCommit?: boolean }) =>
        process.send!({ number, error: error.message, mayCommit: error.mayCommit }),
    );
  });
  process.once("SIGTERM", () => void close().then(() => process.exit()));
  process.once("disconnect", () => process.exit(1));
  process.send!({ number: 0 });
}
