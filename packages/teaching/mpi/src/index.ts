export type { Closable } from "@coterie/node-kit";
export type * from "./communicator.ts";
export * from "./errors.ts";
export { createCommunicator } from "./node/communicator-node.ts";
export { max, min, type NumberOperator, type Numbers, product, sum } from "./operators.ts";
export type { CommunicatorOptions } from "./options.ts";
export { libraryVersion, processorName } from "./run/about.ts";
export { launch, type Program } from "./run/launch.ts";
export { world } from "./run/world.ts";
