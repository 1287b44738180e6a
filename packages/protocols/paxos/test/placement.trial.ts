import { longStories, tell } from "../../raft/test/support/placement-stories.ts";
import { createPaxos, createPaxosGroups } from "../src/index.ts";

tell({ create: createPaxos, createGroups: createPaxosGroups }, longStories, 90_000);
