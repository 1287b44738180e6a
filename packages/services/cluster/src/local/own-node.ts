import type { Wait } from "@coterie/ports";
import { type Carrier, carrierPair } from "@coterie/service-kit/internal/remote";
import type { ClusterNode } from "../node/cluster-node.ts";
import type { Endpoint } from "./local-socket.ts";

/** A node that this process runs for its own client, in this thread or in a worker thread. */
export interface OwnNode {
  readonly failed: AbortSignal;
  /** Only for a node in this thread. */
  readonly handle?: ClusterNode;
  /** Only for a node in a worker thread. */
  readonly endpoint?: Endpoint | undefined;
  connect(): Carrier;
  close(wait: Wait): Promise<void>;
}

export function ownNode(handle: ClusterNode): OwnNode {
  return {
    failed: handle.host.failed,
    handle,
    connect() {
      const [client, node] = carrierPair(handle.host.clock);
      handle.gateway.acceptLocal(node);
      return client;
    },
    close: (wait) => handle.close(wait),
  };
}
