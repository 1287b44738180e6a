import type { Metric, MetricsDescription } from "@coterie/node-kit";

export const membersMetric: Metric = {
  name: "members",
  type: "gauge",
  help: "Number of members in each state, including this node.",
};

export const membershipDescription: MetricsDescription = {
  prefix: "membership",
  gauges: {
    members: "Number of members that are considered up, including this node.",
    gone: "Number of failed or departed members that are still in this node's member list.",
    incarnation:
      "This node's incarnation number, which increases when the node refutes a suspicion that it has failed.",
    health_multiplier:
      "Factor by which this node extends its probe timeouts. A value above 1 suggests that the node itself is slow or poorly connected.",
    news_waiting: "Membership updates that are waiting to be gossiped.",
    events_waiting: "Application events that are waiting to be gossiped.",
    queries: "Queries from this node that are still collecting responses.",
  },
  counters: {
    stalls_total:
      "Number of times this node detected that it had been paused, for example by a blocked event loop.",
    probes_total: "Probes sent to check whether a member is alive.",
    indirect_probes_total: "Requests asking another member to probe on this node's behalf.",
    failed_probes_total: "Probes that received no reply, either directly or indirectly.",
    suspicions_total: "Number of times a member was suspected of having failed.",
    failures_total: "Number of times a member was declared dead.",
    refutations_total: "Number of times this node corrected a false or outdated report about itself.",
    conflicts_total:
      "Number of reports that another live node is using this node's id at a different address.",
    packets_sent_total: "Gossip packets sent.",
    news_dropped_total: "Membership updates that were dropped because the gossip queue was full.",
    strangers_total: "Messages ignored because they came from another cluster.",
    refused_total:
      "Membership records and messages that were rejected because they were invalid or because the member list was full.",
    unbelievable_total: "Membership records rejected because their incarnation number was implausibly high.",
    events_received_total: "New application events received through gossip.",
    events_repeated_total: "Duplicate application events received.",
    events_refused_total: "Application events rejected as invalid.",
    events_dropped_total: "Application events that were not passed on, because their queue was full.",
    comparisons_total: "Number of times this node started to compare its full member list with a peer's.",
    comparisons_agreed_total:
      "Member list comparisons requested by a peer in which the two lists were identical.",
    comparisons_referred_total:
      "Requests to compare member lists that this node redirected to another member.",
    comparisons_cut_short_total: "Member list comparisons that stopped early because of the bandwidth limit.",
  },
};
