import { testClosedGroups } from "@coterie/consensus-suites/test/closed-groups";
import { createZab, createZabGroups } from "../src/index.ts";

testClosedGroups("Zab", createZab, createZabGroups);
