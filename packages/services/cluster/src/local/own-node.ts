import type { Wait } from "@coterie/host";
import { type Carrier, carrierPair } from "@coterie/service-kit/remote";
import type { ClusterNode } from "../node/cluster-node.ts";

/** A node that this process runs for its own client, in this thread or in a worker thread. */
export interface OwnNode {
  readonly failed: AbortSignal;
  /** Only for a node in this thread. */
  readonly handle?: ClusterNode;
  connect(): Carrier;
  close(wait: Wait): Promise<void>;
}

export function ownNode(handle: ClusterNode): OwnNode {
  return {
    failed: handle.host.failed,
    handle,
    connect() {
      const [client, node] = carrierPair(handle.host.clock);
      handle.acceptLocal(node);
      return client;
    },
    close: (wait) => handle.close(wait),
  };
}
