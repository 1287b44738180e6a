import { testFirstData } from "../../raft/test/first-data.ts";
import { beginFrom, createPaxos } from "../src/index.ts";

testFirstData("Paxos", createPaxos, beginFrom);
