import type { PlantedBug } from "@coterie/simulation";

function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  withinSeeds: number,
  suite?: string,
): PlantedBug {
  return { name, what, file: new URL(`../src/core/${file}`, import.meta.url), ...change, withinSeeds, suite };
}

/** Bugs that worlds must find: `npm run simulate -- dht --planted`. */
export const planted: readonly PlantedBug[] = [
  bug(
    "one-holder-is-enough",
    "confirms a write that one replica has",
    "placement/member-placement.ts",
    { find: "return Math.floor(count / 2) + 1;", replace: "return 1;" },
    20,
  ),
  bug(
    "confirmed-before-sync",
    "acknowledges a value before it is on disk",
    "dht-core.ts",
    { find: 'if (kind.$case === "held")', replace: 'if (kind.$case !== "compared")' },
    80,
  ),
  bug(
    "own-clock-only",
    "uses its own clock for timestamps, whatever the replicas have",
    "calls/quorum-call.ts",
    {
      find: "if (this.#isSecondRound) return undefined;",
      replace: "if (this.#answers.size > 0) return undefined;",
    },
    40,
  ),
  bug(
    "complete-without-a-copy",
    "completes an arc once all listed members have replied, although they omit its holders",
    "rebalancing/rebalancer.ts",
    { find: "this.#withEnoughCopies(candidates);", replace: "candidates;" },
    20,
    "dht-outages",
  ),
  bug(
    "small-side-answers",
    "answers on the small side of a partition, although the other side has replaced its copies",
    "dht-core.ts",
    { find: "this.#rebalancer.isBehind || ", replace: "" },
    40,
    "dht-outages",
  ),
  bug(
    "wrong-owners",
    "starts a key's replicas after the owner",
    "placement/ring-placement.ts",
    { find: "new Set(this.#line.slice(at))", replace: "new Set(this.#line.slice(at + 1))" },
    10,
    "dht-ring",
  ),
  bug(
    "founded-only-once",
    "starts a ring once, but not again after all nodes were down",
    "chord/ring-founding.ts",
    {
      find: "return this.#readySince !== undefined && now - this.#readySince <= this.#validMs;",
      replace: "return this.#readySince !== undefined && now < 5_000;",
    },
    20,
    "dht-ring",
  ),
  bug(
    "one-writer-id",
    "uses the same writer id even if it has not seen its last write",
    "storage/siblings.ts",
    { find: "uses.latest > uses.seen || ", replace: "" },
    10,
    "dht-siblings",
  ),
  bug(
    "read-before-own-write",
    "ignores its own writes that a read could not return yet",
    "storage/siblings.ts",
    { find: "last.set(writer, this.#last);", replace: "" },
    20,
    "dht-siblings",
  ),
  bug(
    "merges-raise-the-timestamp",
    "lifts a merged value above a deletion that follows its writes",
    "storage/entry.ts",
    {
      find: "return { wallMs, logical, writer: [",
      replace: "return { wallMs, logical: logical + 1, writer: [",
    },
    400,
    "dht-merge",
  ),
  bug(
    "stand-in-drops-tombstones",
    "discards a tombstone that the lost holder has not received",
    "rebalancing/rebalancer.ts",
    { find: "keeps ? due : this.#comparisons", replace: "this.#comparisons" },
    20,
    "dht-one-copy",
  ),
  bug(
    "acknowledged-but-not-stored",
    "acknowledges a value without storing it",
    "kademlia/kademlia-core.ts",
    { find: "this.replica.accept(question.value.entries);", replace: "{ newer: [], full: false };" },
    10,
    "dht-kademlia",
  ),
  bug(
    "gives-up-to-younger-table",
    "gives up its ranges to new nodes that have begun a table of their own, so that the grown table refuses keys",
    "rebalancing/range-sync.ts",
    {
      find: "of.compared.set(peer, status?.foundedAt ?? 0);",
      replace:
        "of.compared.set(peer, Math.min(status?.foundedAt ?? 0, this.#replica.state.foundedAt || Infinity));",
    },
    40,
    "dht-calm",
  ),
];
