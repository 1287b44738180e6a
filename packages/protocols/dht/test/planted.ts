// Bugs that the tests must find, each by changing one place: `npm run simulate -- dht --planted`.
const rules = "src/core/chord/pointers.ts";
const model = "test/models.test.ts";

export const planted = [
  {
    name: "published-rules",
    what: "uses the rules of the Chord papers instead of the corrected ones",
    file: "test/support/ring-model.ts",
    find: 'from "../../src/core/chord/pointers.ts";',
    replace: 'from "./published-pointers.ts";',
    test: model,
  },
  {
    name: "dead-successor-stays",
    what: "keeps a dead successor",
    file: rules,
    find: "successors: [...own.successors.slice(1), unusedEntry(after(id, 1, bits))]",
    replace: "successors: [...own.successors.slice(0, -1), unusedEntry(after(id, 1, bits))]",
    test: model,
  },
  {
    name: "dead-predecessor-stays",
    what: "never checks its predecessor, as published without the timer",
    file: "src/core/chord/chord-core.ts",
    find: "if (remote === undefined && this.pointers?.predecessor.id === predecessor.id)",
    replace: "if (remote === undefined && this.pointers === undefined)",
    test: "test/quick.test.ts",
  },
  {
    name: "lookup-in-circles",
    what: "asks any node that is returned, even a more distant one",
    file: "src/core/chord/routing.ts",
    find: ".filter(({ id }) => isBetween(id, asked.id, this.id))",
    replace: "",
    test: "test/quick.test.ts",
  },
  {
    name: "duplicates-forwarded",
    what: "forwards duplicates",
    file: "src/core/multicast/multicast-core.ts",
    find: "if (last !== undefined && number <= last) return;",
    replace: "",
    test: "test/nodes.simulation.test.ts",
  },
  {
    name: "dropped-too-early",
    what: "drops values of other owners before all of them have those",
    file: "src/core/rebalancing/round.ts",
    find: "if (!this.otherOwners(arc).every((node) => !this.silent.has(node) && compared.get(node))) return false;",
    replace: "",
    test: "test/main.simulation.test.ts",
  },
  {
    name: "stale-values-return",
    what: "trusts the values of a node that was away too long",
    file: "src/core/kademlia/kademlia-replica.ts",
    find: "return seenWallMs > 0 && seenWallMs <= this.oldMs;",
    replace: "return seenWallMs < 0;",
    test: "test/quick.test.ts",
  },
];
