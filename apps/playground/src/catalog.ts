export interface CatalogEntry {
  /** The page's folder on the site, its file in `pages`, and its anchor in the README. */
  readonly name: string;
  readonly title: string;
  readonly about: string;
  /** The package whose code the page runs. */
  readonly package: string;
}

export const catalog: readonly CatalogEntry[] = [
  {
    name: "raft",
    title: "Raft",
    about:
      "The nodes elect a leader, which copies its log to the others. The log holds writes of one value, x.",
    package: "raft",
  },
  {
    name: "paxos",
    title: "Paxos",
    about: "Five nodes choose one color. Any node may propose at any time, and the choice never changes.",
    package: "paxos",
  },
  {
    name: "commit",
    title: "2PC and 3PC",
    about: "A coordinator changes three databases. Either all of them must commit the change, or none.",
    package: "commit",
  },
  {
    name: "gossip",
    title: "Gossip",
    about: "Each node talks only to random peers, and news still spreads within a few rounds.",
    package: "gossip",
  },
  {
    name: "swim",
    title: "SWIM",
    about: "Five nodes probe each other to find out which have failed. A suspected node gets time to object.",
    package: "gossip",
  },
  {
    name: "clocks",
    title: "Vector clocks",
    about: "Counters, one for each node, tell whether one event could have caused another.",
    package: "clocks",
  },
  {
    name: "crdts",
    title: "CRDTs",
    about: "Three replicas change a document without asking each other, and still end with the same content.",
    package: "crdt",
  },
  {
    name: "hashing",
    title: "Hashing",
    about: "A router assigns keys to servers in two ways: by consistent hashing and by rendezvous hashing.",
    package: "hashing",
  },
  {
    name: "chord",
    title: "Chord",
    about: "Each node of a ring knows only a few others, and still finds the owner of any key in a few hops.",
    package: "dht",
  },
];
