import { testAddVoter } from "../../raft/test/add-voter.ts";
import { testBeginning } from "../../raft/test/beginning.ts";
import { testSecondGroup } from "../../raft/test/second-group.ts";
import { beginFrom, createPaxos, createPaxosGroups } from "../src/index.ts";

testAddVoter("Paxos", createPaxos);
testBeginning("Paxos", createPaxos, beginFrom);
testSecondGroup("Paxos", createPaxos, createPaxosGroups, beginFrom);
