import { execFile } from "node:child_process";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import test from "ava";
import { programOf, source } from "./programs.ts";

const linesMax = 30;

const printed: Readonly<Record<string, string>> = {
  lock: "bought, 0 left\nsold out\ntoo late: StaleTokenError\n",
  counter: "counted to 3\n",
  invoices:
    "ann has the invoice, at attempt 1\nbob has the invoice, at attempt 3\natlantis has none: no such address\n",
  document: "Dinner with Cid and Dora\n",
  cache: "PLUM worked out by c\nLIME worked out by b\nKIWI worked out by a\nPLUM kept by c\n",
  bank: "committed: ann has 30, bob has 70\naborted: ann has 30, bob has 70\n",
};
test(`the examples print the expected output: ${Object.keys(printed).join(", ")}`, async (t) => {
  // One after the other in one process: to start one for each takes longer than the examples.
  const { cwd, args } = await programOf(t, "bank");
  const files = Object.keys(printed).map((name) => pathToFileURL(join(source, `${name}.ts`)).href);
  const all = `for (const file of ${JSON.stringify(files)}) { await import(file); console.log("--"); }`;
  const options = [...args.slice(0, -1), "--input-type=module", "--eval", all];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, options, { cwd });
  t.deepEqual(stdout.split("--\n"), [...Object.values(printed), ""]);
  // One invoice fails on purpose.
  t.regex(stderr, /^.*Message 2 of invoices has failed permanently.*\n\(Use .*\n$/);
});

test(`each example has at most ${linesMax} lines`, async (t) => {
  for (const name of await readdir(source)) {
    const lines = (await readFile(join(source, name), "utf8")).trimEnd().split("\n").length;
    t.true(lines <= linesMax, `${name} has ${lines}`);
  }
});
