import type { RegisterCall, Suite } from "@coterie/simulation";
import type { RegistersMember } from "../src/contract/calls.ts";
import { networksSuite } from "../src/contract/networks-suite.ts";
import { tried } from "./raft.suite.ts";

export const suite: Suite<RegistersMember, RegisterCall> = networksSuite(tried);
