import { testLargeCommands } from "@coterie/consensus-suites/test/large-commands";
import { createRaft, createRaftGroups } from "../../src/index.ts";

testLargeCommands("Raft", createRaft, createRaftGroups);
