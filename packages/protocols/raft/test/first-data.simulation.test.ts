import { beginFrom, createRaft } from "../src/index.ts";
import { testFirstData } from "./first-data.ts";

testFirstData("Raft", createRaft, beginFrom);
