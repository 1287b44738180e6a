import { beginFrom, createRaft } from "../src/index.ts";
import { testFirstData } from "./support/first-data.ts";

testFirstData("Raft", createRaft, beginFrom);
