// The objects of a client, and what a node does for them.

export { ObjectsInspector } from "../inspect/objects-inspector.ts";
export type * as Views from "../inspect/views.ts";
export { prefixesOn, reachClients } from "../node/calls/relay.ts";
export { namedWorkflows } from "../node/create-objects.ts";
export { defaultPrefix, ownKeysOf } from "../options.ts";
export type { Inspection } from "../workflows/methods.ts";
export { resultOf } from "../workflows/results/runs.ts";
export { streamOf } from "../workflows/results/streams.ts";
export { objectsMethods } from "./objects-methods.ts";
export { remoteObjects } from "./remote-objects.ts";
export { objectKeysOf } from "./scopes.ts";
