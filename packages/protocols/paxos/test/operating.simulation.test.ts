import { testAddVoter } from "../../raft/test/add-voter.ts";
import { testBeginning } from "../../raft/test/beginning.ts";
import { beginFrom, createPaxos } from "../src/index.ts";

testAddVoter("Paxos", createPaxos);
testBeginning("Paxos", createPaxos, beginFrom);
