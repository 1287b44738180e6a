// Bugs that the tests must find, each by changing one place: `npm run simulate -- service-kit --planted`.
export const planted = [
  {
    name: "unsynced-copy-part",
    what: "does not sync a large copy of a state in parts",
    file: "src/disk-state/file-copies.ts",
    find: "syncing = file.sync()",
    replace: "syncing = Promise.resolve()",
    test: "test/disk-state/syncs.cases.ts",
  },
  {
    name: "unsynced-real-copy",
    what: "does not sync a real copy of a state",
    file: "src/disk-state/real-state-disk.ts",
    find: 'track(system.call("fsync", fd)),',
    replace: "Promise.resolve(),",
    test: "test/disk-state/syncs.cases.ts",
  },
  {
    name: "unsynced-marker",
    what: "does not sync a marker",
    file: "src/blocks/marker.ts",
    find: "}))[Symbol.asyncDispose]();\n    await disk.syncFolder(this.#folder)",
    replace: "}))[Symbol.asyncDispose]();\n    await Promise.resolve()",
    test: "test/server-shell/syncs.cases.ts",
  },
];
