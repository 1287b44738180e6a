// The metrics that each host has, whatever runs on it.
import type { NodeId, Transport } from "@coterie/ports";
import type { Metric, MetricsDescription } from "./metrics.ts";

export const healthDescription: MetricsDescription = {
  prefix: "health",
  gauges: {
    problems: "Number of problems that this node has at the moment, such as damaged data.",
  },
  counters: {
    damage_found: "Number of times this node found damaged data.",
    repairs: "Number of times this node repaired damaged data.",
    scrub_passes: "Completed passes of the background check of stored data.",
    scrubbed_bytes: "Bytes that the background check has read.",
  },
};

export const transportDescription: MetricsDescription = {
  prefix: "transport",
  gauges: {
    peers: "Number of known peers.",
    links: "Number of open links. A peer can have more than one.",
    reversed_links:
      "Links that use the peer's connection, because this node cannot connect to the peer's address.",
    outbox_records: "Messages that are waiting to be sent.",
    outbox_bytes: "Bytes that are waiting to be sent or are in transit.",
    round_trip_min_seconds: "Round trip to the nearest connected peer.",
    round_trip_max_seconds: "Round trip to the farthest connected peer.",
    certificate_expiry_timestamp_seconds:
      "When the certificate for links between nodes, its chain or its authority expires, in Unix time.",
    certificate_expiring:
      "1 if the certificate for links between nodes is overdue for renewal or not valid, otherwise 0.",
  },
  counters: {
    bytes_sent: "Bytes sent.",
    dropped_outbox_full: "Outgoing messages dropped because the peer's outbox was full.",
    refused_here: "Links that this node rejected, for example because the peer belongs to another cluster.",
    refused_there: "Links that a peer rejected.",
    records_sent: "Messages sent.",
    records_received: "Messages received.",
    frames_sent: "Frames sent. A frame contains one or more messages.",
    frames_received: "Frames received.",
    bytes_received: "Bytes received.",
    reconnects: "Links that were re-established.",
    link_failures: "Connection attempts that could not be started. A process warning gives the reason.",
    frames_in_doubt: "Frames that were in transit when a link broke and may have been lost.",
    dropped_unknown_peer: "Outgoing messages dropped because the peer was unknown.",
    dropped_oversized: "Outgoing messages dropped because they were too large.",
    dropped_link_closed: "Outgoing messages dropped because their link was closed.",
    malformed: "Incoming messages that could not be decoded.",
    oversized: "Incoming messages that were too large.",
    unclaimed: "Incoming messages for a channel that has no receiver.",
    misdirected: "Incoming messages that were addressed to another node.",
    fenced:
      "Incoming messages from a peer's previous process, or from a process whose node id is already in use.",
    receiver_errors: "Errors thrown by message receivers.",
    refused_peers: "Peers that were ignored because peersMax was reached.",
    refused_keys: "Connections rejected because the peer's public key was unknown.",
    refused_handshakes:
      "Incoming connections whose handshake failed, for example because of a wrong or missing secret.",
    curve_fallbacks: "Incoming connections that were encrypted with CURVE, although this node has TLS.",
    unproven: "Frames received on connections whose node id had not been verified.",
  },
};

export const roundTripMetric: Metric = {
  name: "peer_round_trip_seconds",
  type: "gauge",
  help: "The shortest recent round trip to the member in the label peer.",
};

const recentMs = 15_000;

/** The round trips in seconds to these peers, as far as the transport has measured them. */
export function roundTripsTo(
  transport: Pick<Transport, "link"> | undefined,
  peers: Iterable<NodeId>,
): [peer: NodeId, seconds: number][] {
  return [...new Set(peers)].flatMap((peer): [NodeId, number][] => {
    const { roundTripMs: ms, silentMs = 0 } = transport?.link?.(peer) ?? {};
    // The last measurement of a frozen member would look healthy.
    return ms === undefined || silentMs > recentMs ? [] : [[peer, Math.round(1_000 * ms) / 1_000_000]];
  });
}
