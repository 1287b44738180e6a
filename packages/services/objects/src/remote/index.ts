// The objects of a client, and what a node does for them.

export { ObjectsInspector, ownKeysOf } from "../inspect/objects-inspector.ts";
export type * as Views from "../inspect/views.ts";
export { namedWorkflows } from "../node/create-objects.ts";
export { prefixesOn, reachClients } from "../node/relay.ts";
export { defaultPrefix } from "../options.ts";
export { resultOf } from "../workflows/runs.ts";
export { streamOf } from "../workflows/streams.ts";
export { objectsMethods } from "./objects-methods.ts";
export { remoteObjects } from "./remote-objects.ts";
export { objectKeysOf } from "./scopes.ts";
