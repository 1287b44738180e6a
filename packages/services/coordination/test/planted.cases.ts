import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { planted } from "../simulation/planted.ts";
import { planted as inTests } from "./planted.ts";

const folder = new URL("../", import.meta.url);
const tested = inTests.map((bug) => ({ ...bug, file: new URL(bug.file, folder) }));

for (const { name, file, find, replace } of [...planted, ...tested])
  test(`${name}: its place is in the code, once`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });

function hunt(name: string): Promise<string> {
  const options = [...process.execArgv, join(import.meta.dirname, "hunt.ts"), name];
  return new Promise((resolve) =>
    execFile(process.execPath, options, (_, output, errors) => resolve(output + errors)),
  );
}

// All of them: `npm run simulate -- coordination --planted`. Here: one that shows in the first few worlds.
test("the simulation finds a planted bug [slow]", async (t) => {
  const { name } = planted.findLast(({ withinSeeds }) => withinSeeds <= 5)!;
  t.regex(await hunt(name), /^seed \d+: /, name);
});
