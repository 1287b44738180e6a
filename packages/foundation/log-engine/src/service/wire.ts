import type { Host } from "@coterie/node-kit";
import { createRpc, type Method, type Rpc } from "@coterie/node-kit/rpc";
import { ServiceRequest, ServiceResponse } from "../gen/service.ts";

export const serviceMethod: Method<ServiceRequest, ServiceResponse> = {
  name: "Call",
  request: ServiceRequest,
  response: ServiceResponse,
};

/** How long a replica keeps a poll of the change feed without an event. */
export const pollMs = 5_000;

/** All shards of a service share one channel, for the calls from and to this node. */
export function openServiceCalls(host: Host, service: string): Rpc {
  return createRpc(host, { channel: `service:${service}` });
}
