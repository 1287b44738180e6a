import { test } from "node:test";
import { movesTheClock, simulates } from "./checks.js";

test("real timers", () => movesTheClock().then(simulates));

test("fake timers", ({ mock }) => {
  mock.timers.enable();
  return movesTheClock((now) => mock.timers.setTime(now)).then(simulates);
});
