import { createRaft } from "../../src/index.ts";
import { testDigests } from "../support/digests.ts";

testDigests("Raft", createRaft);
