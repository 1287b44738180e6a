/** A cluster of one kind on loopback, in this process: the interface of each competitor. */
export interface TableUnderTest {
  /** Stores a value of 100 bytes, a different one for each number. */
  put(number: number): Promise<unknown>;
  /** Reads it at another node. Rejects if it is not found. */
  get(number: number): Promise<unknown>;
  /** Replaces the oldest node, which stops without notice, by a new one. */
  replace(): Promise<void>;
  /** Requests sent by all nodes so far. */
  requests(): number;
  stop(): Promise<void>;
}

export const textOf = (number: number): string => `${number}`.padStart(100, "x");

/** Counts the calls of a method of one object. */
export function counted(object: Readonly<Record<string, unknown>>, method: string, count: () => void): void {
  const call = object[method] as (...given: unknown[]) => unknown;
  Object.assign(object, {
    [method](this: unknown, ...given: unknown[]): unknown {
      count();
      return call.apply(this, given);
    },
  });
}
