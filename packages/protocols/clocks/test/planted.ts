// Bugs that the tests must detect. Each changes one place: `npm run simulate -- clocks --planted`.
export const planted = [
  {
    name: "drift-at-the-bound",
    what: "rejects a stamp that is exactly `driftMaxMs` ahead",
    file: "src/hybrid/clock.ts",
    find: "if (aheadMs > this.#driftMaxMs)",
    replace: "if (aheadMs >= this.#driftMaxMs)",
    test: "test/quick.test.ts",
  },
  {
    name: "skipped-causes-awaited",
    what: "does not check messages again after their causes were skipped",
    file: "src/delivery/causal-delivery.ts",
    find: "const entries = this.#pending.removeAll();",
    replace: "const entries: PendingMessage<Payload>[] = [];",
    test: "test/quick.test.ts",
  },
  {
    name: "last-event-missing",
    what: "does not include the last known event",
    file: "src/vector/version-vector.ts",
    find: "return counter <= counterOf(this.cells, id)",
    replace: "return counter < counterOf(this.cells, id)",
    test: "test/quick.test.ts",
  },
  {
    name: "overwritten-comes-back",
    what: "considers one value too few as overwritten",
    file: "src/dotted/set.ts",
    find: "return counter - values.length;",
    replace: "return counter - values.length - 1;",
    test: "test/quick.test.ts",
  },
];
