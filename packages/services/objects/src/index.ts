export type { Closable } from "@coterie/node-kit";
export { historyId } from "@coterie/store";
export * from "./definition.ts";
export * from "./errors.ts";
export { createObjects } from "./node/create-objects.ts";
export { drainObjects } from "./node/objects-node.ts";
export type { ObjectsOptions } from "./options.ts";
