import type { MetricsDescription } from "@coterie/node-kit";

/** Rumors, flooding and Plumtree each have some of these values. */
export const channelDescription: MetricsDescription = {
  prefix: "gossip_channel",
  gauges: {
    hot: "Rumors that this node still spreads.",
    skipped: "Rumors that this node keeps for peers that had no room, counted once for each peer.",
    remembered: "Ids of messages that this node remembers, to detect duplicates.",
    eager: "Peers that get each message of the shared tree in full.",
    lazy: "Peers that only get the ids of the shared tree's messages.",
    missing: "Messages that were announced, but have not arrived.",
    kept_bytes: "Size of the messages that this node keeps for peers that ask.",
  },
  counters: {
    heard_total: "New messages received.",
    known_total: "Duplicates received, with rumors or flooding.",
    repeated_total: "Duplicates received, with Plumtree.",
    told_total: "Rumors sent.",
    refused_total: "Rumors that were rejected.",
    crowded_out_total: "Rumors that ended early to make room for newer ones.",
    too_late_total: "Rumors that a slow node may have missed, because it was too far behind.",
    forwarded_total: "Copies that flooding has sent.",
    spared_total: "Copies that flooding has left out at random.",
    dropped_total:
      "Messages that this node dropped, because too many waited for a peer or the peer was unreachable.",
    grafts_total: "Links added to the tree.",
    prunes_total: "Links removed from the tree.",
    optimised_total: "Links of the tree that a shorter path has replaced.",
    given_up_total: "Announced messages that no peer has delivered.",
  },
};

export const mapDescription: MetricsDescription = {
  prefix: "gossip_map",
  gauges: {
    values: "Number of keys with a value.",
    certificates: "Tombstones that are still gossiped.",
    dormant: "Tombstones that are only kept.",
    context_runs: "Runs of consecutive writes that this node remembers having seen.",
    waiting: "Writes that are waiting for the disk.",
    rumors_hot: "Changes that this node still spreads.",
  },
  counters: {
    refused_total: "Entries of peers that were rejected.",
    drifted_total: "Entries rejected because their time was too far ahead.",
    full_total: "Entries rejected because the map was full.",
    undecodable_total: "Values that the codec could not decode.",
    woken_total: "Tombstones gossiped again because their value reappeared.",
    gone_total: "Values dropped because a peer had seen their deletion, and no longer had its tombstone.",
    forgotten_total: "Tombstones discarded.",
    rumors_heard_total: "New changes received as rumors.",
    rumors_told_total: "Changes sent as rumors.",
    rumors_crowded_out_total: "Rumors that ended early to make room for newer ones.",
    syncs_begun_total: "Comparisons with a peer that this node has begun.",
    syncs_completed_total: "Comparisons with a peer that have completed.",
    syncs_abandoned_total: "Comparisons with a peer that were given up.",
  },
};
