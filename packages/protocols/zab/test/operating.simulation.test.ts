import { testAddVoter } from "../../raft/test/add-voter.ts";
import { testBeginning } from "../../raft/test/beginning.ts";
import { beginFrom, createZab } from "../src/index.ts";

testAddVoter("Zab", createZab);
testBeginning("Zab", createZab, beginFrom);
