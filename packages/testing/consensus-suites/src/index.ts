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
export { type Call, meddled, type RegistersHandle, type RegistersMember } from "./calls.ts";
export * from "./consensus-suites.ts";
export { coreCases } from "./cores/core-cases.ts";
export { Losses, Table, type TriedCore } from "./cores/table.ts";
export type { Command as BankCommand } from "./deployments/bank.ts";
export type { BankNode } from "./deployments/node.ts";
export { deploymentsSuite } from "./deployments/suite.ts";
export { type CreateGroups, type GroupsCall, GroupsNode, groupsSuite } from "./groups-suite.ts";
export { leaderInvariants } from "./invariants.ts";
export type { LifecycleCall } from "./lifecycle/run.ts";
export { lifecycleSuite } from "./lifecycle/suite.ts";
export * from "./members-suites.ts";
export { networksSuite } from "./networks-suite.ts";
export type { Operated, OperatedNode } from "./operations/site.ts";
export * from "./operations/suites.ts";
export type { Inspectable } from "./watch.ts";
export { namedCrashCase } from "./worlds/crashes.ts";
export { groupsCrashCases } from "./worlds/groups-world.ts";
export { interruptedCases } from "./worlds/interrupted.ts";
export type { TriedMember } from "./worlds/scene.ts";
export { worldCases } from "./worlds/world-cases.ts";
