import { readFileSync } from "node:fs";
import test from "ava";
import { planted } from "../simulation/planted.ts";

// Running all of them takes minutes: `npm run simulate -- gossip --planted`. This test checks that the table is current.
for (const { name, file, find, replace } of planted)
  test(`${name}: its text occurs once in the source`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });

test("the names of planted bugs are unique", (t) => {
  t.is(new Set(planted.map(({ name }) => name)).size, planted.length);
});
