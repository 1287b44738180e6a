import { type GroupsCall, type GroupsNode, groupsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { createZabGroups } from "../src/index.ts";

/** Groups of Zab that share hosts, with all faults. */
export const suite: Suite<GroupsNode, GroupsCall> = groupsSuite("zab", createZabGroups);
