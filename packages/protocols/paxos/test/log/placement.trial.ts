import { longStories, tell } from "@coterie/consensus-suites/test/placement-stories";
import { createPaxos, createPaxosGroups } from "../../src/index.ts";

tell({ create: createPaxos, createGroups: createPaxosGroups }, longStories, 90_000);
