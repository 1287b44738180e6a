import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { planted as inWorlds } from "../simulation/planted.ts";
import { planted as inTests } from "./planted.ts";

const ofTests = inTests.map((bug) => ({ ...bug, file: new URL(`../${bug.file}`, import.meta.url) }));

for (const { name, file, find, replace } of [...ofTests, ...inWorlds])
  test(`${name}: the code to change occurs exactly once`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });

function hunt(name: string): Promise<string> {
  const options = [...process.execArgv, join(import.meta.dirname, "hunt.ts"), name];
  return new Promise((resolve) =>
    execFile(process.execPath, options, (_, output, errors) => resolve(output + errors)),
  );
}

// The whole table takes minutes: `npm run simulate -- paxos --planted`. This test runs those that are found early.
const soon = inWorlds.filter(({ withinSeeds }) => withinSeeds <= 20);

test("simulations find the bugs that show early [slow]", async (t) => {
  t.true(soon.length >= 1);
  for (const { name } of soon) t.regex(await hunt(name), /^seed \d+: /, name);
});
