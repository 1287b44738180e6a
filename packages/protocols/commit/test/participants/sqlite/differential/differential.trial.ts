// Compares the participant with plain SQLite for MINUTES of processor time, by default one. SEED is the first seed.
import { randomInt } from "node:crypto";
import { mkdtempDisposableSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { compareWithSqlite } from "./compare.ts";

const minutes = Number(process.env.MINUTES ?? 1);
const usedMinutes = () => (process.cpuUsage().user + process.cpuUsage().system) / 60e6;

test("the participant and plain SQLite agree, in memory and in files", async (t) => {
  t.timeout(10 * 60_000 * minutes);
  const parent = temporaryFolder(t);
  const counts = new Map();
  const first = Number(process.env.SEED ?? randomInt(1e9));
  let seed = first;
  for (; usedMinutes() < minutes; seed++) {
    using folder = seed % 10 === 0 ? mkdtempDisposableSync(join(parent, "seed-")) : undefined;
    await compareWithSqlite(seed, counts, folder?.path);
    await setImmediate();
  }
  t.log(`seeds ${first} to ${seed - 1}`, counts);
  t.true(counts.get("written by another connection after the vote") > 0);
});
