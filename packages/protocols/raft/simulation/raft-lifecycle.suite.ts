import { type LifecycleCall, lifecycleSuite, type RegistersHandle } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

/** Raft with growth from one node, upgrades, rollbacks and new disks. */
export const suite: Suite<RegistersHandle, LifecycleCall> = lifecycleSuite(tried);
