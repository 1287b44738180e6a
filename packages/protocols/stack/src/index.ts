export type {
  Change,
  ChangesOptions,
  GroupCallOptions,
  GroupClient,
  GroupProposeOptions,
  Leadership,
  LeaderWork,
  ShardChoice,
} from "@coterie/log-engine";
export { MembershipError, NotBegunError } from "./errors.ts";
export { dropGroup, type RemoveOptions, removeNode, stackStatus } from "./from-outside.ts";
export type { Founders } from "./groups/founding.ts";
export type { Group, Groups } from "./groups/open-groups.ts";
export type { StackOptions } from "./options.ts";
export type { Part } from "./parts.ts";
export type { Roster, RosterNode } from "./roster/roster.ts";
export type { ShardsOptions } from "./shards/options.ts";
export type { Shards } from "./shards/shard-set.ts";
export { createStack, type Stack } from "./stack.ts";
export { formatStatus } from "./status/format.ts";
export type { GroupStatus, MemberStatus, StackStatus } from "./status/records.ts";
