export { historyId } from "@coterie/store";
export * from "./definition.ts";
export * from "./errors.ts";
export { createObjects } from "./node/objects-node.ts";
export type { ObjectsOptions } from "./options.ts";
