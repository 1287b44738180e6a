import { RaftCore } from "../../src/core/raft-core.ts";
import { testFormerSelves } from "../support/former-selves.ts";

testFormerSelves("Raft", RaftCore);
