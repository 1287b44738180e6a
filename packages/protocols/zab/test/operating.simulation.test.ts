import { testAddVoter } from "../../raft/test/support/add-voter.ts";
import { testBeginning } from "../../raft/test/support/beginning.ts";
import { testSecondGroup } from "../../raft/test/support/second-group.ts";
import { beginFrom, createZab, createZabGroups } from "../src/index.ts";

testAddVoter("Zab", createZab);
testBeginning("Zab", createZab, beginFrom);
testSecondGroup("Zab", createZab, createZabGroups, beginFrom);
