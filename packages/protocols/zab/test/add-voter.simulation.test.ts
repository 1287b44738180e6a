import { testAddVoter } from "../../raft/test/add-voter.ts";
import { createZab } from "../src/index.ts";

testAddVoter("Zab", createZab);
