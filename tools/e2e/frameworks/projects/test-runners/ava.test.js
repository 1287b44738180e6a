import test from "ava";
import { movesTheClock, simulates } from "./checks.js";

// ava has no fake timers, and runs these tests at the same time.
for (const check of [movesTheClock, simulates])
  for (const copy of [1, 2]) test(`${check.name} ${copy}`, (t) => t.notThrowsAsync(check()));
