import { longStories, tell } from "@coterie/raft/test/placement-stories";
import { createPaxos, createPaxosGroups } from "../../src/index.ts";

tell({ create: createPaxos, createGroups: createPaxosGroups }, longStories, 90_000);
