import { jest, test } from "@jest/globals";
import { movesTheClock, simulates } from "./checks.js";

test("the timers of the configuration", () => movesTheClock().then(simulates), 120_000);

test("fake timers", () => {
  jest.useFakeTimers();
  return movesTheClock((now) => jest.setSystemTime(now)).then(simulates);
}, 120_000);
