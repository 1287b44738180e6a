import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";

test("each rule in INTERNALS.md has a test with its number", (t) => {
  const rules = readFileSync(join(import.meta.dirname, "../INTERNALS.md"), "utf8").matchAll(
    /^\| (\d+) +\|/gm,
  );
  const files = globSync("**/*.{cases,test}.ts", { cwd: import.meta.dirname });
  const tests = files.map((file) => readFileSync(join(import.meta.dirname, file), "utf8")).join("\n");
  const numbers = [...rules].map(([, number]) => number);
  t.is(numbers.length, 13);
  for (const number of numbers) t.regex(tests, new RegExp(`^test\\("rule ${number}\\b`, "m"));
});
