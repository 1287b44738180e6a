import type { Host } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { Methods } from "./methods.ts";

/** What all pieces of a node's stack use to reach the other nodes. */
export interface Link {
  readonly host: Host;
  readonly rpc: Rpc;
  readonly methods: Methods;
  /** Aborts when the stack closes. */
  readonly closed: AbortSignal;
}
