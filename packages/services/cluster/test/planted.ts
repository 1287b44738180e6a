// Bugs that the tests must find, each by changing one place: `npm run simulate -- cluster --planted`.
export const planted = [
  {
    name: "suspect-blocks-its-process",
    what: "keeps the old rule that a process gets no other job while it repeats a lost one",
    file: "../queue/src/node/watchdog.ts",
    find: "return [...missing, 8];",
    replace: "return hasManyJudges ? (isVersion7 ? missing : [7]) : [5];",
    test: "test/simulate-cluster.cases.ts",
  },
];
