import { readFileSync } from "node:fs";
import test from "ava";
import { notFoundYet, planted } from "../simulation/planted.ts";

for (const { name, file, find, replace } of [...planted, ...notFoundYet])
  test(`${name}: the code to change occurs exactly once`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });

test("there are at least twenty planted bugs, each with a name of its own", (t) => {
  t.true(planted.length >= 20);
  t.is(new Set(planted.map(({ name }) => name)).size, planted.length);
});
