import type { Host } from "@coterie/node-kit";
import { createRpc, type Method, type Rpc } from "@coterie/node-kit/rpc";
import { ServiceRequest, ServiceResponse } from "../gen/service.ts";

const codecs = { request: ServiceRequest, response: ServiceResponse };

/** It is served with `once`: if the network duplicates an attempt, a refusal of one copy must hold for the other. */
export const commandMethod: Method<ServiceRequest, ServiceResponse> = { name: "Command", ...codecs };
/** For all other kinds of requests. */
export const askMethod: Method<ServiceRequest, ServiceResponse> = { name: "Ask", ...codecs };

/** How long a replica keeps a poll of the change feed without an event. */
export const pollMs = 5_000;

/** All shards of a service share one channel, for the calls from and to this node. */
export function openServiceCalls(host: Host, service: string): Rpc {
  return createRpc(host, { channel: `service:${service}`, answersMax: 1_024 });
}
