import type { NodeId } from "@coterie/host";
import { jsonCodec, type Method } from "@coterie/transport";
import type { GroupStatus } from "../cluster.ts";
import type { Introduction } from "../core/founding.ts";

// The calls that the nodes of a cluster make to each other. They are rare, so they use JSON.

function method<Request, Response>(name: string): Method<Request, Response> {
  return { name: `cluster/${name}`, request: jsonCodec<Request>(), response: jsonCodec<Response>() };
}

/** A node with an empty disk asks whether a cluster exists. */
export const introduce: Method<null, Introduction> = method("introduce");

/** Returns the status of all of a node's groups at one moment. */
export const report: Method<null, Readonly<Record<string, GroupStatus>>> = method("report");

/** Asks a leader to transfer its leadership. */
export const transfer: Method<{ readonly group: string; readonly to?: NodeId | undefined }, null> =
  method("transfer");

/** Asks a node to confirm with a majority that it leads these groups. Returns the term of each. */
export const confirmLeader: Method<readonly string[], readonly number[]> = method("confirm-leader");
