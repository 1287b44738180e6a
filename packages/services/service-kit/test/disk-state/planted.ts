// Bugs that the tests must find, each by changing one place: `npm run simulate -- disk-state --planted`.
export const planted = [
  {
    name: "unsynced-copy-part",
    what: "does not sync a large copy of a state in parts",
    file: "src/file-copies.ts",
    find: "syncing = file.sync()",
    replace: "syncing = Promise.resolve()",
    test: "test/syncs.cases.ts",
  },
  {
    name: "unsynced-real-copy",
    what: "does not sync a real copy of a state",
    file: "src/real-state-disk.ts",
    find: 'track(system.call("fsync", fd)),',
    replace: "Promise.resolve(),",
    test: "test/syncs.cases.ts",
  },
];
