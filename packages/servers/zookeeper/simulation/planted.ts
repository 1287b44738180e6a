import type { PlantedBug } from "@coterie/simulation";

const file = (name: string): URL => new URL(`../src/${name}`, import.meta.url);

export const planted: readonly PlantedBug[] = [
  {
    name: "reads-go-back",
    what: "a server without a majority accepts clients that have seen a later state",
    file: file("node/connection.ts"),
    find: "acceptsReadOnly && lastZxid <= this.#server.zxid",
    replace: "acceptsReadOnly",
    withinSeeds: 60,
  },
  {
    name: "told-too-late",
    what: "clients can see a change before their watch fires",
    file: file("node/server.ts"),
    find: "for (const change of changes) this.watches.tell(change);",
    replace: "void changes;",
    withinSeeds: 10,
  },
  {
    name: "missed-while-away",
    what: "a reconnected client misses watch events",
    file: file("node/reads.ts"),
    find: "else if (node.mzxid > since) tell(event.dataChanged, path);",
    replace: "",
    withinSeeds: 20,
  },
];
