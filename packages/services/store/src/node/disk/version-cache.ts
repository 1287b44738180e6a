import { type KeyValue, sizeOf } from "../../core/keyspace.ts";

/** Recently used versions by their number, in two generations. When the first is full, it replaces the second. */
export class VersionCache<Version extends KeyValue & { readonly number: number }> {
  readonly #bytesMax: number;
  #young: Map<number, Version> = new Map();
  #old: Map<number, Version> = new Map();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Does not count as a use, so that a long listing does not displace the versions that are used often. */
  peek(number: number): Version | undefined {
    return this.#young.get(number) ?? this.#old.get(number);
  }

  use(version: Version): void {
    if (this.#young.has(version.number)) return;
    this.#bytes += sizeOf(version);
    if (this.#bytes > this.#bytesMax / 2) {
      [this.#young, this.#old] = [new Map(), this.#young];
      this.#bytes = sizeOf(version);
    }
    this.#young.set(version.number, version);
  }
}
