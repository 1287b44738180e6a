// Bugs that tests must find, in addition to those in `simulation`: `npm run simulate -- gossip --planted` tries both.
export const planted = [
  {
    name: "forgotten-is-new",
    what: "delivers an event again once its number is no longer remembered",
    file: "src/core/membership/user-events.ts",
    find: "if (heard.numbers.has(number) || number <= heard.greatest - windowSize) return false;",
    replace: "if (heard.numbers.has(number)) return false;",
    test: "test/quick.test.ts",
  },
  {
    name: "window-one-longer",
    what: "accepts an event that is just outside of the window",
    file: "src/core/membership/user-events.ts",
    find: "number <= heard.greatest - windowSize) return false;",
    replace: "number < heard.greatest - windowSize) return false;",
    test: "test/quick.test.ts",
  },
  {
    name: "full-has-seen-everything",
    what: "lets a full map claim to have its peer's complete state",
    file: "src/core/map/session.ts",
    find: "if (this.#pull && !this.#unable) this.#replica.completeSync(",
    replace: "if (this.#pull) this.#replica.completeSync(",
    test: "test/quick.test.ts",
  },
  {
    name: "full-takes-no-changes",
    what: "rejects new values of keys that a full map already has",
    file: "src/core/map/replica.ts",
    find: "if (slot === undefined && this.full) {",
    replace: "if (this.full) {",
    test: "test/quick.test.ts",
  },
];
