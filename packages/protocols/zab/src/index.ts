export type * from "@coterie/raft/types";
export * from "./errors.ts";
export * from "./node/zab.ts";
export type { ZabGroupsOptions, ZabOptions } from "./options.ts";
