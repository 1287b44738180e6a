import type { Suite } from "@coterie/simulation";
import type { RegistersHandle } from "../src/contract/calls.ts";
import type { LifecycleCall } from "../src/contract/lifecycle/run.ts";
import { lifecycleSuite } from "../src/contract/lifecycle/suite.ts";
import { tried } from "./raft.suite.ts";

/** Raft with growth from one node, upgrades, rollbacks and new disks. */
export const suite: Suite<RegistersHandle, LifecycleCall> = lifecycleSuite(tried);
