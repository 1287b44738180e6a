import { type GroupsCall, type GroupsNode, groupsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { createRaftGroups } from "../src/index.ts";

/** Groups of Raft that share hosts, with all faults. */
export const suite: Suite<GroupsNode, GroupsCall> = groupsSuite("raft", createRaftGroups);
