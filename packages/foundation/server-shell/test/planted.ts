// Bugs that the tests must find, each by changing one place: `npm run simulate -- server-shell --planted`.
export const planted = [
  {
    name: "unsynced-marker",
    what: "does not sync a marker",
    file: "../service-blocks/src/marker.ts",
    find: "}))[Symbol.asyncDispose]();\n    await disk.syncFolder(this.#folder)",
    replace: "}))[Symbol.asyncDispose]();\n    await Promise.resolve()",
    test: "test/syncs.cases.ts",
  },
  {
    name: "unsynced-marker-removal",
    what: "does not sync the removal of a marker",
    file: "../service-blocks/src/marker.ts",
    find: "disk.syncFolder(this.#folder);\n  }\n}",
    replace: "Promise.resolve();\n  }\n}",
    test: "test/syncs.cases.ts",
  },
  {
    name: "unsynced-discard",
    what: "does not sync the deletion of damaged data",
    file: "src/node/node.ts",
    find: 'disk.syncFolder(parent === "." ? "" : parent)',
    replace: "Promise.resolve()",
    test: "test/syncs.cases.ts",
  },
];
