import { testAddVoter } from "../../raft/test/support/add-voter.ts";
import { testBeginning } from "../../raft/test/support/beginning.ts";
import { testSecondGroup } from "../../raft/test/support/second-group.ts";
import { beginFrom, createPaxos, createPaxosGroups } from "../src/index.ts";

testAddVoter("Paxos", createPaxos);
testBeginning("Paxos", createPaxos, beginFrom);
testSecondGroup("Paxos", createPaxos, createPaxosGroups, beginFrom);
