// Bugs that the tests must find, each by changing one place: `npm run simulate -- log-engine --planted`.
export const planted = [
  {
    name: "lives-confused",
    what: "reuses the epoch of a group that is closed and reopened",
    file: "src/journal/shared/shared-journal.ts",
    find: "        part.reopened++;\n",
    replace: "",
    test: "test/journal/shared-journal.cases.ts",
  },
  {
    name: "unsynced-followed-state",
    what: "does not sync a state that has followers",
    file: "src/follow/feed.ts",
    find: "inner.sync()",
    replace: "Promise.resolve()",
    test: "test/journal/syncs.cases.ts",
  },
  {
    name: "unsynced-group-folder",
    what: "does not sync the folders of a group",
    file: "src/groups/group-disk.ts",
    find: "this.#disk.syncFolder(this.#inside(folder))",
    replace: "Promise.resolve()",
    test: "test/groups/groups.cases.ts",
  },
];
