// Bugs that the tests must find, each by changing one place: `npm run simulate -- zab --planted`.
export const planted = [
  {
    name: "leads-without-the-latest-history",
    what: "leads although a follower of its quorum has a later history",
    file: "src/core/discovery.ts",
    find: "granted && !knowsMore",
    replace: "granted",
    test: "test/main.test.ts",
  },
  {
    name: "epoch-promised-twice",
    what: "follows two leaders into one epoch",
    file: "src/core/discovery.ts",
    find: "hasVotedFor(s, from) || (s.vote === null && s.leader === null)",
    replace: "true",
    test: "test/main.test.ts",
  },
];
