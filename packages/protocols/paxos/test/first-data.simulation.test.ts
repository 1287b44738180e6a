import { testFirstData } from "../../raft/test/support/first-data.ts";
import { beginFrom, createPaxos } from "../src/index.ts";

testFirstData("Paxos", createPaxos, beginFrom);
