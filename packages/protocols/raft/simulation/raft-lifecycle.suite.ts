import type { Suite } from "@coterie/simulation";
import type { RegistersHandle } from "../test/support/contract/calls.ts";
import type { LifecycleCall } from "../test/support/contract/lifecycle/run.ts";
import { lifecycleSuite } from "../test/support/contract/lifecycle/suite.ts";
import { tried } from "./raft.suite.ts";

/** Raft with growth from one node, upgrades, rollbacks and new disks. */
export const suite: Suite<RegistersHandle, LifecycleCall> = lifecycleSuite(tried);
