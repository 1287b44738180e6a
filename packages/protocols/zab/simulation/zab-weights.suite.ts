import { type RegistersMember, type WeightsCall, weightsSuite } from "@coterie/consensus-suites";
import type { Suite } from "@coterie/simulation";
import { tried } from "./zab.suite.ts";

/** Zab with constant changes of the members and their weights. */
export const suite: Suite<RegistersMember, WeightsCall> = weightsSuite(tried);
