import type { Suite } from "@coterie/simulation";
import { type GroupsCall, type GroupsNode, groupsSuite } from "../src/contract/groups-suite.ts";
import { createRaftGroups } from "../src/index.ts";

/** Groups of Raft that share hosts, with all faults. */
export const suite: Suite<GroupsNode, GroupsCall> = groupsSuite("raft", createRaftGroups);
