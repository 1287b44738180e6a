import { testFormerSelves } from "@coterie/consensus-suites/test/former-selves";
import { RaftCore } from "../../src/core/raft-core.ts";

testFormerSelves("Raft", RaftCore);
