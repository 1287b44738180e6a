import { testClosedGroups } from "@coterie/consensus-suites/test/closed-groups";
import { createRaft, createRaftGroups } from "../../src/index.ts";

testClosedGroups("Raft", createRaft, createRaftGroups);
