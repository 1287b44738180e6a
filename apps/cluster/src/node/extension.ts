import type { Membership } from "@coterie/gossip";
import type { Host } from "@coterie/host";
import type { ServerExtension } from "../http/server.ts";
import type { OpenLog } from "./consensus.ts";
import type { Keys } from "./keys.ts";
import type { NodeSettings } from "./settings.ts";

/** The parts of a node that an extension can use. */
export interface NodeParts {
  readonly settings: NodeSettings;
  readonly host: Host;
  readonly keys: Keys;
  /** Undefined if the node was started without seeds. */
  readonly gossip: Membership | undefined;
  /** Opens a further group, which follows the cluster's members. The node's readiness waits for it. */
  readonly openLog: OpenLog;
}

/** Adds parts and routes to a node, which does not import them itself. */
export interface NodeExtension {
  /** Returns the host on which the node opens its parts. */
  wrapHost(host: Host): Host;
  /** Called when the node's own parts are open. The result is closed before the node's own parts. */
  open(node: NodeParts): Promise<ServerExtension & AsyncDisposable>;
}
