// Bugs that the tests must find, each by changing one place: `npm run simulate -- zab --planted`.
export const planted = [
  {
    name: "leads-without-the-latest-history",
    what: "leads although a follower of its quorum has a later history",
    file: "src/core/discovery.ts",
    find: "granted && !knowsMore",
    replace: "granted",
    test: "test/quick.test.ts",
  },
  {
    name: "longest-history-counts",
    what: "compares histories only by length",
    file: "src/core/history.ts",
    find: "return one.epoch === other.epoch ? one.index > other.index : one.epoch > other.epoch;",
    replace: "return one.index > other.index;",
    test: "test/quick.test.ts",
  },
  {
    name: "nominates-without-comparing",
    what: "leads although another member has a newer history",
    file: "src/core/election.ts",
    find: "if (best === s.id) return",
    replace: "return",
    test: "test/quick.test.ts",
  },
  {
    name: "epoch-promised-twice",
    what: "follows two leaders into one epoch",
    file: "src/core/discovery.ts",
    find: "s.vote === from || (s.vote === null && s.leader === null)",
    replace: "true",
    test: "test/quick.test.ts",
  },
  {
    name: "epochs-not-passed",
    what: "begins an epoch that was promised to another leader",
    file: "src/core/discovery.ts",
    find: "Math.max(s.term, s.seen) + 1",
    replace: "s.term + 1",
    test: "test/quick.test.ts",
  },
];
