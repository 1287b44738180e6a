import type { RegisterCall, Suite } from "@coterie/simulation";
import type { RegistersMember } from "../test/support/contract/calls.ts";
import { networksSuite } from "../test/support/contract/networks-suite.ts";
import { tried } from "./raft.suite.ts";

export const suite: Suite<RegistersMember, RegisterCall> = networksSuite(tried);
