import { beginFrom, createRaft } from "../src/index.ts";
import { testFirstData } from "@coterie/consensus-suites/test/first-data";

testFirstData("Raft", createRaft, beginFrom);
