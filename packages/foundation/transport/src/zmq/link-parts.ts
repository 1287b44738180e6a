import type { Clock, NodeId } from "@coterie/ports";
import type { Siblings } from "../link/pace.ts";
import type { PeerLocation } from "../link/peer-location.ts";
import type { Counters } from "../metrics.ts";
import type { ZmqSettings } from "../options.ts";
import type { FlushQueue } from "../outbox/flush-queue.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import type { CarriedConnections } from "../reverse/carried.ts";
import type { Carriers } from "../reverse/carriers.ts";
import type { Ways } from "../reverse/direction.ts";
import type { Proofs } from "../security/proof.ts";
import type { Connection, Sockets } from "../sockets.ts";
import type { LocalNode } from "./hello.ts";
import type { LinkWarnings } from "./link-warnings.ts";

/** The measurements to which all links of a peer contribute. */
export interface Traffic {
  heardAt: number;
  /** When a link was last closed because it could not connect. */
  readonly givenUpAt: number;
  roundTripMs: number | undefined;
  deliveredBytes: number;
}

/** The peer and lane of a link. */
export interface LinkTarget {
  readonly peer: NodeId;
  readonly lane: "control" | "bulk";
  readonly location: PeerLocation;
  readonly traffic: Traffic;
  readonly ways: Ways;
}

/** The objects that all links of a transport share. */
export interface LinkParts {
  readonly self: LocalNode;
  readonly sockets: Sockets;
  readonly settings: ZmqSettings;
  readonly clock: Clock;
  readonly flushQueue: FlushQueue;
  readonly siblings: Siblings;
  readonly counters: Counters;
  readonly refused: RefusedPeers;
  readonly warnings: LinkWarnings;
  /** Undefined without `security`. */
  readonly proofs: Proofs | undefined;
  readonly carriers: Carriers;
  readonly carried: CarriedConnections;
  /** The peer needs a carrier on this lane. */
  openLink(peer: NodeId, lane: "control" | "bulk"): void;
  nextConnection(): number;
  /** The listeners of `onUnreachable`. */
  readonly unreachable: Set<(peer: NodeId) => void>;
  /** Closed connections whose sockets have not been released yet. */
  readonly ending: Set<Connection>;
}
