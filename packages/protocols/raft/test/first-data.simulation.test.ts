import { testFirstData } from "@coterie/consensus-suites/test/first-data";
import { beginFrom, createRaft } from "../src/index.ts";

testFirstData("Raft", createRaft, beginFrom);
