import { testAddVoter } from "../../raft/test/add-voter.ts";
import { testBeginning } from "../../raft/test/beginning.ts";
import { testSecondGroup } from "../../raft/test/second-group.ts";
import { beginFrom, createZab, createZabGroups } from "../src/index.ts";

testAddVoter("Zab", createZab);
testBeginning("Zab", createZab, beginFrom);
testSecondGroup("Zab", createZab, createZabGroups, beginFrom);
