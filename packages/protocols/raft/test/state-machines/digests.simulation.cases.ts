import { createRaft } from "../../src/index.ts";
import { testDigests } from "@coterie/consensus-suites/test/digests";

testDigests("Raft", createRaft);
