import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import test from "ava";

const main = join(import.meta.dirname, "../src/main.ts");
const mutate = (...args) =>
  promisify(execFile)(process.execPath, ["--conditions=@coterie/source", main, ...args, "--json"]);

test("changes that tests find are counted, and the others are listed [slow]", async (t) => {
  const { stdout } = await mutate(
    "clocks",
    "--files",
    "lamport.ts",
    "--tests",
    "lamport.test.ts",
    "--sample",
    "12",
    "--jobs",
    "1",
  );
  const { mutants, found, survivors } = JSON.parse(stdout);
  t.true(mutants > 10, `${mutants}`);
  t.true(found > mutants / 2, `${found} of ${mutants}`);
  t.is(found + survivors.length, mutants);
  for (const { file, line } of survivors) t.true(file === "lamport.ts" && line > 0);
});

test("a pattern that matches no file is an error", async (t) => {
  const error = await t.throwsAsync(mutate("clocks", "--files", "nothing/*.ts"));
  t.regex(error.stderr, /no file in clocks\/src matches nothing/);
});
