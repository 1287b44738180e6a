export type * from "@coterie/raft/types";
export * from "./errors.ts";
export * from "./node/paxos.ts";
export { createSynod, type Synod } from "./node/synod.ts";
export type { PaxosGroupsOptions, PaxosOptions, SynodOptions } from "./options.ts";
