// Bugs that tests must find, in addition to those in `simulation`: `npm run simulate -- gossip --planted` tries both.
export const planted = [
  {
    name: "forgotten-is-new",
    what: "delivers an event again once its number is no longer remembered",
    file: "src/core/membership/seen-numbers.ts",
    find: "this.#closeGapAfter(0);",
    replace: "runs.shift();",
    test: "test/quick.test.ts",
  },
  {
    name: "verdict-believed",
    what: "reports a member as failed because one other member says so",
    file: "src/core/membership/member-states.ts",
    find: "from === this.own.id || !isInService(member)",
    replace: 'source === "gossip" || !isInService(member)',
    test: "test/quick.test.ts",
  },
  {
    name: "full-has-seen-everything",
    what: "lets a full map claim to have its peer's complete state",
    file: "src/core/map/session.ts",
    find: "if (!this.#isIncomplete) this.#replica.completeSync(",
    replace: "this.#replica.completeSync(",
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
