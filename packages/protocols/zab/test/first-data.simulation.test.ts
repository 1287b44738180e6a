import { testFirstData } from "@coterie/consensus-suites/test/first-data";
import { beginFrom, createZab } from "../src/index.ts";

testFirstData("Zab", createZab, beginFrom);
