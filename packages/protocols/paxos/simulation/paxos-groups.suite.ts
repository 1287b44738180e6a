import { type GroupsCall, type GroupsNode, groupsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { createPaxosGroups } from "../src/index.ts";

/** Groups of Paxos that share hosts, with all faults. */
export const suite: Suite<GroupsNode, GroupsCall> = groupsSuite("paxos", createPaxosGroups);
