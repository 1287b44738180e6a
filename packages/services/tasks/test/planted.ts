// Bugs that the tests must find, each by changing one place: `npm run simulate -- tasks --planted`.
export const planted = [
  {
    name: "turn-lost",
    what: "does not repeat a lost turn",
    file: "src/assignment/controller.ts",
    find: "if (report.asks) this.#give(name, known.reign, known.given);",
    replace: "",
    test: "test/quick.test.ts",
  },
  {
    name: "progress-ignored",
    what: "a new leader repeats the runs of stored schedules",
    file: "src/schedules/records/stored-schedules.ts",
    find: "const { id, at } = firstOf(stored);",
    replace: "const { id, at } = firstOf(stored); if (id > 0) return at;",
    test: "test/clients.simulation.test.ts",
  },
  {
    name: "chunks-not-flushed",
    what: "ends an attempt before its last chunks are stored",
    file: "src/working/attempt-reports.ts",
    find: "await this.#writer?.close();",
    replace: "",
    test: "test/quick.test.ts",
  },
  {
    name: "failed-run-succeeds",
    what: "does not tell a caller that its job has failed",
    file: "src/outcomes/task-outcomes.ts",
    find: "if (error) throw error;",
    replace: "void error;",
    test: "test/quick.test.ts",
  },
  {
    name: "schedules-of-two-keys-are-one",
    what: "takes schedules with different keys for versions of one",
    file: "src/schedules/edits.ts",
    find: "[name, input, key]",
    replace: "[name, input]",
    test: "test/schedules/every.cases.ts",
  },
];
