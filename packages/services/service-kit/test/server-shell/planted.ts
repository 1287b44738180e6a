// Bugs that the tests must find, each by changing one place: `npm run simulate -- server-shell --planted`.
export const planted = [
  {
    name: "unsynced-marker",
    what: "does not sync a marker",
    file: "./src/blocks/marker.ts",
    find: "}))[Symbol.asyncDispose]();\n    await disk.syncFolder(this.#folder)",
    replace: "}))[Symbol.asyncDispose]();\n    await Promise.resolve()",
    test: "test/syncs.cases.ts",
  },
];
