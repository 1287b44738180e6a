import { testFormerSelves } from "@coterie/consensus-suites/test/former-selves";
import { ZabCore } from "../src/core/zab-core.ts";

testFormerSelves("Zab", ZabCore);
