import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { record } from "../src/scores.ts";

test("a new score replaces the row of the same package and files, and the text stays", (t) => {
  const page = join(mkdtempSync(join(tmpdir(), "scores-")), "mutants.md");
  writeFileSync(page, "# Title\n\nText.\n\n| package | files |\n| --- | --- |\n");
  const files = "core/**/*.ts";
  record(page, { package: "raft", files, mutants: 100, found: 50 });
  record(page, { package: "dht", files, mutants: 9, found: 9 });
  record(page, { package: "raft", files, mutants: 200, found: 170 });
  const text = readFileSync(page, "utf8");
  t.true(text.startsWith("# Title\n\nText.\n\n| package | files | mutants |"));
  t.deepEqual(text.trim().split("\n").slice(-2), [
    "| dht | `core/**/*.ts` | 9 | 9 | 100 |",
    "| raft | `core/**/*.ts` | 200 | 170 | 85 |",
  ]);
});

test("the first score creates the page", (t) => {
  const page = join(mkdtempSync(join(tmpdir(), "scores-")), "scores.md");
  record(page, { package: "raft", files: "**/*.ts", mutants: 4, found: 3 });
  t.is(readFileSync(page, "utf8").trim().split("\n").at(-1), "| raft | `**/*.ts` | 4 | 3 | 75 |");
});
