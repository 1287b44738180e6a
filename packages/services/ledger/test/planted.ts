// Bugs that the tests must find, each by changing one place: `npm run simulate -- ledger --planted`.
export const planted = [
  {
    name: "signed-before-synced",
    what: "signs entries that are not synced",
    file: "src/node/publisher.ts",
    find: "return this.#parts.settings.sync ? this.#sign() : this.#published;",
    replace: "return this.#sign();",
    test: "test/worlds.simulation.test.ts",
  },
  {
    name: "added-twice",
    what: "adds entries a second time when the replicated log applies them again",
    file: "src/shared/ledger-machine.ts",
    find: "if (this.#size === this.merkleLog.size) this.merkleLog.add",
    replace: "this.merkleLog.add",
    test: "test/worlds.simulation.test.ts",
  },
  {
    name: "any-height",
    what: "accepts a proof that ends below the root",
    file: "src/core/merkle/proofs.ts",
    find: "return last === 0 && equalBytes(hash, root);",
    replace: "return equalBytes(hash, root);",
    test: "test/quick.test.ts",
  },
  {
    name: "forgetful-witness",
    what: "lets a witness sign two contradicting logs",
    file: "src/node/witnesses/witness.ts",
    find: "file.replace(Buffer.from(parsed.checkpoint + line))",
    replace: "Promise.resolve()",
    test: "test/quick.test.ts",
  },
];
