import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { drawings } from "../simulation/drawings.ts";

for (const [name, draw] of Object.entries(drawings))
  test(`docs/${name} matches the code`, (t) => {
    t.is(readFileSync(join(import.meta.dirname, "../docs", name), "utf8"), draw());
  });
