import { testClosedGroups } from "@coterie/consensus-suites/test/closed-groups";
import { createPaxos, createPaxosGroups } from "../../src/index.ts";

testClosedGroups("Paxos", createPaxos, createPaxosGroups);
