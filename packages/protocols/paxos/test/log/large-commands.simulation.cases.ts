import { testLargeCommands } from "@coterie/consensus-suites/test/large-commands";
import { createPaxos, createPaxosGroups } from "../../src/index.ts";

testLargeCommands("Paxos", createPaxos, createPaxosGroups);
