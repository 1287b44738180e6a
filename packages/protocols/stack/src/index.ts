export { MembershipError, NotBegunError } from "./errors.ts";
export { dropGroup, type RemoveOptions, removeNode } from "./from-outside.ts";
export type { Founders } from "./groups/founding.ts";
export type { Group, Groups } from "./groups/open-groups.ts";
export type { StackOptions } from "./options.ts";
export type { Part } from "./parts.ts";
export type { Roster, RosterNode } from "./roster/roster.ts";
export { createStack, type Stack } from "./stack.ts";
