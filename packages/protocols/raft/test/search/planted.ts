import { walkedBugs } from "@coterie/consensus-suites/test/search/walked-bugs";
import { plant } from "@coterie/simulation/plant";
import { notFoundYet, planted } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** The walks reveal these bugs. */
const walked = [
  {
    name: "transfer-elects-any-log",
    file: new URL("../../src/core/election.ts", import.meta.url),
    find: "s.log.isUpToDate(request.lastLogIndex, request.lastLogTerm)",
    replace: "(request.transfer || s.log.isUpToDate(request.lastLogIndex, request.lastLogTerm))",
  },
  ...walkedBugs,
];

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {
  "vote-twice": "two-candidates",
  "late-votes-count": "late-votes",
  "vote-before-sync": "voter-crashes",
  "leader-counts-unsynced": "replication",
  "conflict-kept": "takeover",
  "commit-older-term": "figure-8",
  "read-without-quorum": "stale-read",
  "snapshot-cuts-acknowledged": "late-snapshot",
  "elected-by-majority": "commit-quorum",
  "deferred-request-of-an-old-leader": "crowded-follower",
  "held-request-of-an-old-term": "held-request",
  "forwarded-command-withdrawn": "forwarded-again",
  "lease-before-the-first-commit": "first-lease",
  "joint-left-before-its-commit": "explicit-leave",
  "offer-without-quorum": "read-in-a-minority",
  "offer-by-half-a-joint": "read-in-a-joint-minority",
  "offer-to-a-learner": "read-at-a-learner",
  "offer-of-an-old-commit": "forwarded-read",
  "offer-of-an-old-leader": "read-beside-an-old-leader",
  "read-joins-a-request": "second-read",
  "forgetting-ends-loyalty": "raft-walks",
  "hint-ends-promise": "raft-walks",
  "stale-by-any-member": "raft-walks",
  ...Object.fromEntries(walked.map(({ name }) => [name, "raft-walks"])),
};

const all = [
  ...planted,
  ...notFoundYet,
  ...walked,
  ...inTests.map((bug) => ({ ...bug, file: new URL(`../../${bug.file}`, import.meta.url) })),
];

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
