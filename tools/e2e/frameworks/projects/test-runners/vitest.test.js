import { test, vi } from "vitest";
import { movesTheClock, simulates } from "./checks.js";

test("real timers", () => movesTheClock().then(simulates), 120_000);

test("fake timers", () => {
  vi.useFakeTimers();
  return movesTheClock((now) => vi.setSystemTime(now)).then(simulates);
}, 120_000);
