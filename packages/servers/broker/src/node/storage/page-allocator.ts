const free = 0;
/** A page from an earlier process that no checkpoint record has claimed yet. */
const unknown = 1;
const taken = 2;

/** Allocates pages of a file. */
export class PageAllocator {
  #pages: Uint8Array;
  /** The number of pages up to the last one in use. */
  #end: number;
  #free = 0;

  /** `count`: the number of existing pages. They are not allocated before `freeUnclaimed` is called. */
  constructor(count: number) {
    this.#pages = new Uint8Array(Math.max(1_024, count));
    this.#pages.fill(unknown, 0, count);
    this.#end = count;
  }

  /** Drops free pages at the end, and returns the number of pages that the file needs. */
  trim(): number {
    while (this.#end > 0 && this.#pages[this.#end - 1] === free) {
      this.#end--;
      this.#free--;
    }
    return this.#end;
  }

  /** Allocates `count` adjacent pages, and returns the first. */
  allocate(count: number): number {
    const at = this.#gap(count) ?? this.#end;
    this.claim(at, count);
    return at;
  }

  #gap(count: number): number | undefined {
    if (this.#free < count) return undefined;
    for (let at = this.#pages.indexOf(free); at >= 0 && at + count <= this.#end;) {
      let end = at + 1;
      while (end < at + count && this.#pages[end] === free) end++;
      if (end === at + count) return at;
      at = this.#pages.indexOf(free, end);
    }
    return undefined;
  }

  claim(at: number, count: number): void {
    const end = at + count;
    if (end > this.#pages.length) {
      const larger = new Uint8Array(2 * end);
      larger.set(this.#pages);
      this.#pages = larger;
    }
    for (let page = at; page < end; page++) if (page < this.#end && this.#pages[page] === free) this.#free--;
    this.#pages.fill(taken, at, end);
    this.#end = Math.max(this.#end, end);
  }

  release(at: number, count: number): void {
    this.#pages.fill(free, at, at + count);
    this.#free += count;
  }

  /** Frees all existing pages that were not claimed. */
  freeUnclaimed(): void {
    for (let page = 0; page < this.#end; page++) if (this.#pages[page] === unknown) this.release(page, 1);
  }
}
