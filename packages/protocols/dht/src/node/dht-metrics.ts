import type { MetricsDescription } from "@coterie/node-kit";

/** A table on a ring and a Kademlia table each have some of these values. */
export const tableDescription: MetricsDescription = {
  prefix: "dht",
  gauges: {
    entries: "Number of entries on this node, including tombstones.",
    bytes: "Size of the entries on this node.",
    members: "Number of nodes that share the table.",
    contacts: "Number of nodes in the routing table.",
    complete: "1 if this node has received all values that it owns, otherwise 0.",
    calls: "Calls of this node that are waiting for a result.",
  },
  counters: {
    requests_total: "Requests sent to other nodes.",
    repair_rounds_total: "Rounds in which this node has compared its entries with their other owners.",
  },
};

export const chordDescription: MetricsDescription = {
  prefix: "chord",
  gauges: {
    member: "1 if this node is part of the ring, otherwise 0.",
    lookups: "Lookups that are waiting for a result.",
  },
  counters: {},
};

export const multicastDescription: MetricsDescription = {
  prefix: "multicast",
  gauges: {
    groups: "Groups that this node has joined.",
    forwarding: "Groups for which this node only forwards messages.",
    children: "Links on which this node forwards messages.",
  },
  counters: {
    forwarded_total: "Messages forwarded.",
    dropped_total:
      "Messages that this node dropped, because too many waited for a peer or the peer was unreachable.",
    undecodable_total: "Messages that the codec could not decode.",
  },
};
