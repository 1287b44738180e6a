import { testReadLog } from "@coterie/consensus-suites/test/read-log";
import { createRaft, createRaftGroups, readLog } from "../../src/index.ts";

testReadLog("Raft", createRaft, createRaftGroups, readLog);
