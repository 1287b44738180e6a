import { testFirstData } from "@coterie/raft/test/first-data";
import { beginFrom, createPaxos } from "../../src/index.ts";

testFirstData("Paxos", createPaxos, beginFrom);
