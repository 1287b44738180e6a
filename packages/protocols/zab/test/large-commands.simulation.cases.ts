import { testLargeCommands } from "@coterie/consensus-suites/test/large-commands";
import { createZab, createZabGroups } from "../src/index.ts";

testLargeCommands("Zab", createZab, createZabGroups);
