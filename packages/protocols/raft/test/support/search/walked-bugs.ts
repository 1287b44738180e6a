/** Bugs in the code that the protocols share, which need several rare events at once. */
export const walkedBugs = [
  {
    name: "welcome-without-a-floor",
    file: "lost-disks/greetings.ts",
    find: "if (entry === undefined || identity!.isConfirmed) return false;",
    replace: "return false;",
  },
  {
    name: "accepts-any-snapshot",
    file: "snapshots/snapshot-transfer.ts",
    find: "hasState === s.options.isWitness || ",
    replace: "",
  },
  {
    name: "snapshot-keeps-the-role",
    file: "snapshots/snapshot-transfer.ts",
    find: 'if (s.role !== "follower" || term > s.term) becomeFollower(',
    replace: "if (false) becomeFollower(",
  },
  {
    name: "joint-without-the-old-quorum",
    file: "membership/membership-changes.ts",
    find: "    ...(outgoingCommitQuorum ? { outgoingCommitQuorum } : {}),\n",
    replace: "",
  },
  {
    name: "lease-outlasts-a-transfer",
    file: "election/leadership-transfer.ts",
    find: "  s.reads.lease.revoke();\n",
    replace: "",
  },
].map((bug) => ({ ...bug, file: new URL(`../../../src/core/${bug.file}`, import.meta.url) }));
