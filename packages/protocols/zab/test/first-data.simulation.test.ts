import { testFirstData } from "../../raft/test/support/first-data.ts";
import { beginFrom, createZab } from "../src/index.ts";

testFirstData("Zab", createZab, beginFrom);
