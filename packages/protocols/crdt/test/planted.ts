// Bugs that the tests must find, each by changing one place: `npm run simulate -- crdt --planted`.
export const planted = [
  {
    name: "waiting-keeps-the-buffer",
    what: "keeps a waiting update in the caller's buffer",
    file: "src/sequence/exchange/pending.ts",
    find: "this.#held.push({ bytes: new Uint8Array(bytes), missing });",
    replace: "this.#held.push({ bytes, missing });",
    test: "test/replicas.test.ts",
  },
  {
    name: "gone-too-early",
    what: "treats a silent replica as gone before its timeout",
    file: "src/awareness/awareness.ts",
    find: "nowMs - lastSeenMs < this.#timeoutMs) continue;",
    replace: "nowMs - lastSeenMs < this.#timeoutMs - 1) continue;",
    test: "test/replicas.test.ts",
  },
  {
    name: "earlier-incarnation-acknowledges",
    what: "accepts an acknowledgement for its earlier incarnation",
    file: "src/sync/delta-sync.ts",
    find: "if (own === this.#incarnation) this.#acknowledge(",
    replace: "this.#acknowledge(",
    test: "test/replicas.test.ts",
  },
];
