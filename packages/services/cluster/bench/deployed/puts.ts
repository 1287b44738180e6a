import { equal } from "node:assert/strict";

/** One kind of call, which checks its results. */
export interface Work {
  call(): Promise<unknown>;
  /** Checks what the calls have stored. */
  verify?(): Promise<void>;
}

/** Writes different values of 100 bytes to 10,000 keys, and reads the last one back. */
export function puts(
  put: (key: string, value: string) => PromiseLike<unknown>,
  get: (key: string) => Promise<unknown>,
): Work {
  let n = 0;
  const key = (): string => `key/${n % 10_000}`;
  const value = (): string => `${n}`.padEnd(100, "x");
  return {
    async call() {
      n++;
      await put(key(), value());
    },
    verify: async () => equal(await get(key()), value()),
  };
}
