// Bugs that the tests must find, each by changing one place: `npm run simulate -- coordination --planted`.
export const planted = [
  {
    name: "waiter-left-behind",
    what: "leaves requests of callers that gave up",
    file: "src/node/locker.ts",
    find: "      else void this.release(number);\n      throw error;",
    replace: "      throw error;",
    test: "test/nodes.simulation.test.ts",
  },
  {
    name: "last-come-first-served",
    what: "grants a lock to the last request",
    file: "src/core/locks.ts",
    find: "const next = waiting.shift()!;",
    replace: "const next = waiting.pop()!;",
    test: "test/quick.test.ts",
  },
  {
    name: "half-together",
    what: "keeps the first changes when a later one of the same transaction is refused",
    file: "src/core/transaction.ts",
    find: "      undo();\n",
    replace: "",
    test: "test/quick.test.ts",
  },
  {
    name: "cache-outlives-its-lease",
    what: "reads a cache for which writers do not wait any more",
    file: "src/node/caches.ts",
    find: "cached.awaitedIn === session && isAlive;",
    replace: "cached.awaitedIn === session;",
    test: "test/nodes.simulation.test.ts",
  },
  {
    name: "watch-tells-all",
    what: "reports changes of files that a client may not read",
    file: "src/core/history.ts",
    find: "if (caller !== undefined && !isOn(state, readers, caller)) continue;",
    replace: "void [readers, caller, isOn];",
    test: "test/quick.test.ts",
  },
];
