export type { LogCase } from "@coterie/log-engine/contract";
export {
  type Command,
  type History,
  type LogSuiteParts,
  logSuite,
  logWorkload,
  Registers,
  type RegistersLog,
} from "@coterie/log-engine/contract";
export { type Call, meddled, type RegistersHandle, type RegistersMember } from "./contract/calls.ts";
export * from "./contract/consensus-suites.ts";
export { coreCases } from "./contract/cores/core-cases.ts";
export { Losses, type TriedCore } from "./contract/cores/table.ts";
export type { BankMember, Command as BankCommand } from "./contract/deployments/changes.ts";
export { deploymentsSuite } from "./contract/deployments/suite.ts";
export { type CreateGroups, type GroupsCall, GroupsNode, groupsSuite } from "./contract/groups-suite.ts";
export { leaderInvariants } from "./contract/invariants.ts";
export type { LifecycleCall } from "./contract/lifecycle/run.ts";
export { lifecycleSuite } from "./contract/lifecycle/suite.ts";
export * from "./contract/members-suites.ts";
export { networksSuite } from "./contract/networks-suite.ts";
export type { Operated, OperatedNode } from "./contract/operations/site.ts";
export * from "./contract/operations/suites.ts";
export type { Inspectable } from "./contract/watch.ts";
export { namedCrashCase } from "./contract/worlds/crashes.ts";
export { groupsCrashCases } from "./contract/worlds/groups-world.ts";
export { interruptedCases } from "./contract/worlds/interrupted.ts";
export type { TriedMember } from "./contract/worlds/scene.ts";
export { worldCases } from "./contract/worlds/world-cases.ts";
