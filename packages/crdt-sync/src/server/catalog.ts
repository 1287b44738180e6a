/** The names of the documents that this server holds, in order, and which of them have changed. */
export class Catalog {
  readonly #names: string[];
  /** The number of each document's latest change. Documents that were on disk at the start have the number 1. */
  readonly #changes: Map<string, number>;
  #lastChange = 1;

  constructor(names: Iterable<string>) {
    this.#changes = new Map([...names].map((name) => [name, 1]));
    this.#names = [...this.#changes.keys()].sort();
  }

  get size(): number {
    return this.#names.length;
  }

  get lastChange(): number {
    return this.#lastChange;
  }

  has(name: string): boolean {
    return this.#changes.has(name);
  }

  /** Records a change, and adds the document if it is new. */
  changed(name: string): void {
    if (!this.has(name)) this.#names.splice(this.#indexOf(name), 0, name);
    this.#changes.set(name, ++this.#lastChange);
  }

  /** Returns up to `limit` names after `after` that begin with `prefix` and have changed after the change `since`. */
  page({ after, limit, prefix = "", since = 0 }: CatalogQuery): CatalogPage {
    const names: string[] = [];
    if (since >= this.#lastChange) return { names, next: undefined };
    const from = after !== undefined && after > prefix ? after : prefix;
    for (let i = this.#indexOf(from); this.#names[i]?.startsWith(prefix); i++) {
      const name = this.#names[i]!;
      if (name === after || this.#changes.get(name)! <= since) continue;
      if (names.length === limit) return { names, next: names.at(-1) };
      names.push(name);
    }
    return { names, next: undefined };
  }

  /** The index of the first name that is not less than this one. */
  #indexOf(name: string): number {
    let [low, high] = [0, this.#names.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#names[middle]! < name) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

export interface CatalogQuery {
  readonly after: string | undefined;
  readonly limit: number;
  readonly prefix?: string;
  readonly since?: number;
}

export interface CatalogPage {
  readonly names: readonly string[];
  readonly next: string | undefined;
}
