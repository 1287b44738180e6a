import { readFileSync } from "node:fs";
import test from "ava";
import { planted } from "./planted.ts";

for (const { name, file, find, replace } of planted)
  test(`${name}: the code to change occurs once`, (t) => {
    const source = readFileSync(new URL(`../${file}`, import.meta.url), "utf8");
    t.is(source.split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });
