/** A node in the tree of patterns. Each edge is one word. */
interface Branch<Target> {
  /** Whether the word is `#`, which matches any number of words. */
  readonly isWildcard: boolean;
  readonly words: Map<string, Branch<Target>>;
  readonly targets: Set<Target>;
}

const resultsMax = 10_000;

function branch<Target>(word: string): Branch<Target> {
  return { isWildcard: word === "#", words: new Map(), targets: new Set() };
}

/** An empty key has no words. Between two adjacent dots, there is an empty word. */
function wordsOf(key: string): string[] {
  return key === "" ? [] : key.split(".");
}

/** Finds the patterns that match a topic, as in AMQP: words are separated by dots, `*` matches one word, `#` any number. */
export class Topics<Target> {
  readonly #root: Branch<Target> = branch("");
  /** Cached results since the patterns last changed. */
  readonly #results: Map<string, readonly Target[]> = new Map();

  add(pattern: string, target: Target): void {
    let at = this.#root;
    for (const word of wordsOf(pattern)) {
      const next = at.words.get(word) ?? branch<Target>(word);
      at.words.set(word, next);
      at = next;
    }
    at.targets.add(target);
    this.#results.clear();
  }

  delete(pattern: string, target: Target): void {
    const path: [Branch<Target>, string][] = [];
    let at = this.#root;
    for (const word of wordsOf(pattern)) {
      path.push([at, word]);
      const next = at.words.get(word);
      if (next === undefined) return;
      at = next;
    }
    at.targets.delete(target);
    for (const [above, word] of path.reverse()) {
      const { words, targets } = above.words.get(word)!;
      if (words.size === 0 && targets.size === 0) above.words.delete(word);
    }
    this.#results.clear();
  }

  /** Do not change the result, because later calls return the same array. */
  match(key: string): readonly Target[] {
    const known = this.#results.get(key);
    if (known !== undefined) return known;
    let here = opened([this.#root]);
    for (const word of wordsOf(key)) {
      const next: Branch<Target>[] = [];
      for (const at of here) {
        if (at.isWildcard) next.push(at);
        for (const step of [at.words.get(word), at.words.get("*")]) if (step !== undefined) next.push(step);
      }
      here = opened(next);
    }
    const found = new Set<Target>();
    for (const { targets } of here) for (const target of targets) found.add(target);
    const result = [...found];
    if (this.#results.size >= resultsMax) this.#results.clear();
    this.#results.set(key, result);
    return result;
  }
}

/** Adds the branches of `#` below these branches, because `#` also matches zero words. */
function opened<Target>(branches: readonly Branch<Target>[]): Set<Branch<Target>> {
  const all = new Set(branches);
  // The iteration includes elements that are added to the set in the loop.
  for (const { words } of all) {
    const next = words.get("#");
    if (next !== undefined) all.add(next);
  }
  return all;
}
