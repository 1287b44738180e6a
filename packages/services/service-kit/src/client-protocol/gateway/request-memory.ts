/** A share may always have this much, so that large requests never keep out the small ones of another token. */
const guaranteedBytes = 256 * 1024;

/** The part of the memory that one token uses for one kind of request. */
export interface MemoryShare {
  /** Whether a request of this size may begin. One that `yields` leaves some room for the share's other requests. */
  hasRoom(bytes: number, yields?: boolean): boolean;
  /** Counts memory as used, or as free again if the number is negative. */
  add(bytes: number): void;
}

/**
 * One budget for the memory of all running requests. A share may grow while it is smaller than the free rest (dynamic
 * thresholds, as in network switches). So one busy share gets half, and two get a third each. The last request may exceed the
 * limit, so that no request is too large to ever run.
 */
export class RequestMemory {
  #freeBytes: number;
  readonly #used: Map<string, number> = new Map();

  constructor(bytesMax: number) {
    this.#freeBytes = bytesMax;
  }

  shareOf(name: string): MemoryShare {
    const used = (): number => this.#used.get(name) ?? 0;
    return {
      hasRoom: (bytes, yields = false) =>
        used() * (yields ? 2 : 1) < this.#freeBytes || used() + bytes <= guaranteedBytes,
      add: (bytes) => {
        this.#freeBytes -= bytes;
        if (used() + bytes === 0) this.#used.delete(name);
        else this.#used.set(name, used() + bytes);
      },
    };
  }
}
