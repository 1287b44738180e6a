import { testLogTime } from "@coterie/consensus-suites/test/log-time";
import { createRaft, createRaftGroups } from "../../src/index.ts";

testLogTime("Raft", createRaft, createRaftGroups);
