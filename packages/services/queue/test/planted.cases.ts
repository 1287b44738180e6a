import { readFileSync } from "node:fs";
import test from "ava";
import { planted } from "../simulation/planted.ts";

// `npm run simulate -- queue --planted` plants them, and checks that simulations find them.
for (const { name, file, find, replace } of planted)
  test(`${name}: its place is in the code, once`, (t) => {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  });
