import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";

// The tables of README.md name the test for each fault. These tests must exist.

const source = (file: string): string => readFileSync(join(import.meta.dirname, file), "utf8");

const rows = source("README.md")
  .split("\n")
  .filter((line) => /^\| .*\]\([a-z.-]+\.(?:test|cases)\.ts\): /.test(line))
  .map((line) => line.split("|").map((cell) => cell.trim()));

test("the tables name a test for every fault", (t) => {
  t.true(rows.length > 30, `${rows.length} rows`);
  const named = rows.map(([, , tests]) => tests).join();
  for (const [, name] of source("known-faults.cases.ts").matchAll(/^test\("([^"]+)"/gm))
    t.true(named.includes(`: ${name}`), `"${name}" stands in no table`);
});

for (const [, fault = "", tests = ""] of rows)
  test(fault, (t) => {
    for (const one of tests.split("<br>")) {
      const [, file = "", name = ""] = /\]\(([^)]+)\): (.+)$/.exec(one) ?? [];
      // The end of a test's name if it exists for several types.
      const stands = [`test("${name}"`, `: ${name}\``].some((title) => source(file).includes(title));
      t.true(stands, `${file} has no test "${name}"`);
    }
  });
