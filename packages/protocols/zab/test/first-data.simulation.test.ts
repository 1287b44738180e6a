import { testFirstData } from "@coterie/raft/test/first-data";
import { beginFrom, createZab } from "../src/index.ts";

testFirstData("Zab", createZab, beginFrom);
