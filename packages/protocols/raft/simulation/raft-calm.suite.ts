import { followLog, openFollowed } from "@coterie/log-engine";
import type { Suite } from "@coterie/simulation";
import { json, stateMachine } from "@coterie/state-machine";
import { type Call, calmLogSuite, type Node } from "@coterie/test-support/calm/logs/suite";
import { createRaft, createRaftGroups } from "../src/index.ts";

/** Raft grows, shrinks and restarts under wide use: bursts, busy sessions, a follower, and many groups. */
export const suite: Suite<Node, Call> = calmLogSuite("raft-calm", {
  create: createRaft,
  createGroups: createRaftGroups,
  openFollowed,
  followLog,
  stateMachine,
  json,
});
