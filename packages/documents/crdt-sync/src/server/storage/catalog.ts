import { COMPANIONS, isCompanion } from "../names.ts";

/** The names of the documents that this server holds, in order, and which of them have changed. */
export class Catalog {
  #names: string[];
  /** The number of each document's latest change. Documents that were on disk at the start have the number 1. */
  readonly #changes: Map<string, number>;
  #lastChange = 1;

  constructor(names: Iterable<string>) {
    this.#changes = new Map([...names].map((name) => [name, 1]));
    this.#names = [...this.#changes.keys()].sort();
  }

  /** The number of documents, without companions. */
  get size(): number {
    return this.#names.length - (this.#indexAfter(COMPANIONS) - this.#indexOf(COMPANIONS));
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

  remove(names: readonly string[]): void {
    const removed = names.filter((name) => this.#changes.delete(name));
    if (removed.length > 100) this.#names = this.#names.filter((name) => this.has(name));
    else for (const name of removed) this.#names.splice(this.#indexOf(name), 1);
  }

  withPrefix(prefix: string): readonly string[] {
    return prefix === ""
      ? [...this.#names]
      : this.#names.slice(this.#indexOf(prefix), this.#indexAfter(prefix));
  }

  /** Returns up to `limit` names after `after` that begin with `prefix` and have changed after the change `since`. */
  page({ after, limit, prefix = "", since = 0, skipsCompanions = false }: CatalogQuery): CatalogPage {
    const names: string[] = [];
    if (since >= this.#lastChange) return { names, next: undefined };
    const from = after !== undefined && after > prefix ? after : prefix;
    for (let i = this.#indexOf(from); this.#names[i]?.startsWith(prefix); i++) {
      const name = this.#names[i]!;
      if (skipsCompanions && isCompanion(name)) {
        i = Math.max(i, this.#indexAfter(COMPANIONS) - 1);
        continue;
      }
      if (name === after || this.#changes.get(name)! <= since) continue;
      if (names.length === limit) return { names, next: names.at(-1) };
      names.push(name);
    }
    return { names, next: undefined };
  }

  /** The index after the last name with this prefix. */
  #indexAfter(prefix: string): number {
    return this.#indexOf(`${prefix}\uffff`);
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
  readonly skipsCompanions?: boolean;
}

export interface CatalogPage {
  readonly names: readonly string[];
  readonly next: string | undefined;
}
