// Bugs that the tests must find. Each changes one place: `npm run simulate -- hashing --planted`.
export const planted = [
  {
    name: "one-key-above-the-bound",
    what: "lets a node hold one key more than its bound",
    file: "src/load/bounded-loads.ts",
    find: "if (held.size >= this.#boundOf(id)) continue;",
    replace: "if (held.size > this.#boundOf(id)) continue;",
    test: "test/quick.test.ts",
  },
  {
    name: "hash-left-behind",
    what: "gives a node the hash of the removed node whose index it gets",
    file: "src/roster.ts",
    find: "      this.first[index] = this.first[last]!;\n",
    replace: "",
    test: "test/properties.test.ts",
  },
  {
    name: "order-of-joins-counts",
    what: "keeps the sorted nodes from before a change",
    file: "src/roster.ts",
    find: "    this.revision += 1;\n    this.#sorted = undefined;",
    replace: "    this.revision += 1;",
    test: "test/properties.test.ts",
  },
  {
    name: "block-misses-a-join",
    what: "does not let a new node claim arcs in a block that is already filled",
    file: "src/strategies/owner-table.ts",
    find: "this.#tickets.length ? 1 : seen",
    replace: "this.#tickets.length ? 1 : seen + 1",
    test: "test/quick.test.ts",
  },
  {
    name: "lighter-node-leads-for-ever",
    what: "assumes that a heavy node never overtakes a lighter one farther from its point",
    file: "src/strategies/virtual-nodes.ts",
    find: "if (weightA < weightB) length =",
    replace: "if (weightA < 0) length =",
    test: "test/quick.test.ts",
  },
];
