import { testWhileLeader } from "@coterie/consensus-suites/test/while-leader";
import { beginFrom, createRaft, createRaftGroups } from "../../src/index.ts";

testWhileLeader("Raft", createRaft, createRaftGroups, beginFrom);
