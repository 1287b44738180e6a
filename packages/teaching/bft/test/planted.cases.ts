import { readFileSync } from "node:fs";
import test from "ava";
import { planted as inWorlds } from "../simulation/planted.ts";
import { planted as inTests } from "./planted.ts";

const ofTests = inTests.map((bug) => ({ ...bug, file: new URL(`../${bug.file}`, import.meta.url) }));

for (const { name, file, find, replace } of [...ofTests, ...inWorlds])
  test(`${name}: the source contains its text exactly once`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });

// Running all planted bugs takes minutes: `npm run simulate -- bft --planted`.
