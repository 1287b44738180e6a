export type { Closable } from "@coterie/node-kit";
export { NoLeaderError } from "./errors.ts";
export { createElection, type Election, type ElectionEvents } from "./node/election-node.ts";
export type { ElectionOptions } from "./options.ts";
