import { testFirstData } from "@coterie/consensus-suites/test/first-data";
import { beginFrom, createPaxos } from "../../src/index.ts";

testFirstData("Paxos", createPaxos, beginFrom);
