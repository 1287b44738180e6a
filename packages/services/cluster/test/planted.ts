// Bugs that the tests must find, each by changing one place: `npm run simulate -- cluster --planted`.
export const planted = [
  {
    name: "suspect-blocks-its-process",
    what: "keeps the old rule that a process gets no other job while it repeats a lost one",
    file: "../queue/src/node/watchdog.ts",
    find: "return [...missing, 10];",
    replace: "return hasManyJudges ? (isVersion7 ? missing : [7]) : [5];",
    test: "test/simulate-cluster.cases.ts",
  },
  {
    name: "unsynced-object",
    what: "does not sync an object of a folder bucket",
    file: "src/backup/folder-bucket.ts",
    find: "sync(file)",
    replace: "Promise.resolve()",
    test: "test/syncs.cases.ts",
  },
  {
    name: "unsynced-backup",
    what: "does not sync a backup file",
    file: "../../servers/server/src/commands/output-file.ts",
    find: "sync(file.fd)",
    replace: "Promise.resolve()",
    test: "../../../apps/cluster/test/backup.cases.ts",
  },
];
