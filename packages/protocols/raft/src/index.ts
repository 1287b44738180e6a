export * from "./errors.ts";
export type { GroupCopies } from "./node/consensus-groups.ts";
export * from "./node/raft.ts";
export type { RaftGroupsOptions, RaftOptions } from "./options.ts";
export type * from "./types.ts";
