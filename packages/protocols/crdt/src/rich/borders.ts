import { firstAtLeast, getOrCreate } from "../collections.ts";
import type { ElementId } from "../sequence/content.ts";

/** Elements that have an anchor right after them. */
export class Borders {
  /** The sorted sequence numbers of each replica id. */
  readonly #seqs = new Map<string, number[]>();

  get isEmpty(): boolean {
    return this.#seqs.size === 0;
  }

  add({ replica, seq }: ElementId): void {
    const seqs = getOrCreate(this.#seqs, replica, () => []);
    const at = firstAtLeast(seqs, seq);
    if (seqs[at] !== seq) seqs.splice(at, 0, seq);
  }

  /** The last border in `[from, to)`, if any. */
  last(replica: string, from: number, to: number): number | undefined {
    const seqs = this.#seqs.get(replica);
    const last = seqs?.[firstAtLeast(seqs, to) - 1];
    return last !== undefined && last >= from ? last : undefined;
  }
}
