import { readFileSync } from "node:fs";
import test from "ava";
import { planted } from "../simulation/planted.ts";
import { planted as byTests } from "./planted.ts";

const ofTests = byTests.map((bug) => ({ ...bug, file: new URL(`../${bug.file}`, import.meta.url) }));

test("the place of each planted bug occurs once in the code", (t) => {
  for (const { name, file, find, replace } of [...planted, ...ofTests]) {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${name}: ${find}`);
    t.not(find, replace);
  }
});
