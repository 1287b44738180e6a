import type { PlantedBug } from "@coterie/simulation";

/** Each bug changes one place of a source file as it is loaded, in a process of its own: see `plant`. */
function bug(
  name: string,
  what: string,
  file: string,
  find: string,
  replace: string,
  withinSeeds: number,
  suite: string,
): PlantedBug {
  const url = new URL(`../src/core/${file}.ts`, import.meta.url);
  return { name, what, file: url, find, replace, withinSeeds, suite };
}

/** Bugs that the suites must find, each within a number of seeds. */
export const planted: readonly PlantedBug[] = [
  bug(
    "never-refuted",
    "a member does not refute claims about it",
    "membership/member-states",
    "if (compareRecords(record, this.own) <= 0 || this.isLeaving) return;",
    "if (compareRecords(record, this.own) <= 0 || this.isLeaving || true) return;",
    20,
    "gossip",
  ),
  bug(
    "lesser-record-taken",
    "takes any different record for a newer one",
    "membership/member-states",
    "if (order <= 0) return;",
    "if (order === 0) return;",
    20,
    "gossip",
  ),
  bug(
    "dead-not-tried",
    "does not contact dead members and seeds again",
    "membership/healing",
    "    this.#tryTheDead(now);\n    this.#tryASeed(lonely);",
    "    if (lonely) this.#tryASeed(lonely);",
    200,
    "gossip-parted",
  ),
  bug(
    "one-bucket-compared",
    "syncs only the first bucket of records",
    "membership/record-sync",
    "if (sum !== sums[bucket]) differing.add(bucket);",
    "if (sum !== sums[bucket] && bucket === 0) differing.add(bucket);",
    100,
    "gossip",
  ),
  bug(
    "no-dormant-tombstones",
    "drops a tombstone once it is no longer active",
    "map/tombstones",
    "this.#makeDormant(slot, now);",
    "",
    20,
    "gossip-map",
  ),
  bug(
    "acknowledged-before-durable",
    "acknowledges a write before it is durable",
    "map/map-core",
    'effects.push({ type: "persist", records: this.#records, whenDurable });',
    'effects.push({ type: "persist", records: this.#records, whenDurable: [] }, ...whenDurable);',
    100,
    "gossip-map",
  ),
  bug(
    "clock-does-not-follow",
    "uses its own clock only for timestamps",
    "map/replica",
    "this.#clock.receive(hybridStamp(wallMs, logical));",
    "hybridStamp(wallMs, logical);",
    50,
    "gossip-map",
  ),
];
