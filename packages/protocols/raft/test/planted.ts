// Bugs that the tests must find, each by changing one place: `npm run simulate -- raft --planted`.
export const planted = [
  {
    name: "deferred-request-of-an-old-leader",
    what: "appends the deferred entries of a former leader",
    file: "src/core/replication/replication.ts",
    find: "deferred?.term === s.term && deferred.from === s.leader",
    replace: 'deferred && s.role === "follower"',
    test: "test/quick.test.ts",
  },
  {
    name: "held-request-of-an-old-term",
    what: "appends a forwarded command that it held in an earlier term",
    file: "src/core/proposals/proposals.ts",
    find: "s.held = undefined;\n  for (const [term, ...request] of requests) if (term === s.term)",
    replace: "s.held = undefined;\n  for (const [term, ...request] of requests)",
    test: "test/quick.test.ts",
  },
  {
    name: "forwarded-command-withdrawn",
    what: "says that a forwarded command will never be committed",
    file: "src/core/proposals/pending-proposals.ts",
    find: "return !this.#forwarding.withdraw(proposal);",
    replace: "return false;",
    test: "test/quick.test.ts",
  },
  {
    name: "lease-before-the-first-commit",
    what: "reads by its lease before it knows what is committed",
    file: "src/core/reads/local-reads.ts",
    find: 'leaseReads && s.role === "leader" && s.commit >= s.termStart',
    replace: 'leaseReads && s.role === "leader"',
    test: "test/quick.test.ts",
  },
  {
    name: "joint-left-before-its-commit",
    what: "leaves a joint configuration that is not committed",
    file: "src/core/membership/membership-changes.ts",
    find: "return s.members.index > s.commit || s.commit < s.termStart ?",
    replace: "return s.commit < s.termStart ?",
    test: "test/quick.test.ts",
  },
];
