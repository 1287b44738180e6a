import { testAddVoter } from "../../raft/test/add-voter.ts";
import { createPaxos } from "../src/index.ts";

testAddVoter("Paxos", createPaxos);
