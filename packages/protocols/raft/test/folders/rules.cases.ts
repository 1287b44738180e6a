import { RaftCore } from "../../src/core/raft-core.ts";
import { testFormerSelves } from "@coterie/consensus-suites/test/former-selves";

testFormerSelves("Raft", RaftCore);
