import { testDigests } from "@coterie/consensus-suites/test/digests";
import { createRaft } from "../../src/index.ts";

testDigests("Raft", createRaft);
