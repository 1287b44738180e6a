import { networksSuite, type RegistersMember } from "@coterie/consensus-suites";
import type { RegisterCall, Suite } from "@coterie/simulation";
import { tried } from "./raft.suite.ts";

export const suite: Suite<RegistersMember, RegisterCall> = networksSuite(tried);
