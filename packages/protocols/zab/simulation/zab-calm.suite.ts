import { followLog, openFollowed } from "@coterie/log-engine";
import type { Suite } from "@coterie/simulation";
import { json, stateMachine } from "@coterie/state-machine";
import { type Call, calmLogSuite, type Node } from "@coterie/test-support/calm/logs/suite";
import { createZab, createZabGroups } from "../src/index.ts";

/** Zab grows, shrinks and restarts under wide use: bursts, busy sessions, a follower, and many groups. */
export const suite: Suite<Node, Call> = calmLogSuite("zab-calm", {
  create: createZab,
  createGroups: createZabGroups,
  openFollowed,
  followLog,
  stateMachine,
  json,
});
